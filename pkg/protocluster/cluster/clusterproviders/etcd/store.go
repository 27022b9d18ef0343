package etcd

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
)

const (
	// waitTime is how long Wait blocks if nothing changes.
	waitTime = 45 * time.Second
	// answerTimeout is how long etcd may take to confirm a watch or a login.
	answerTimeout = 5 * time.Second
)

// A store is a node's handle on a cluster's keys:
//
//	<folder>view       the view record
//	<folder>join/<id>  a join request
type store struct {
	*agent

	keys    clientv3.KV
	watches pb.WatchClient
	leases  pb.LeaseClient
	folder  string // ends in a slash
	access  string // the permission that the node needs: "read" or "readwrite"
	pace    keepalive.RateLimiter

	announced *keepalive.Registration
}

var _ cluster.Store = (*store)(nil)

func (s *store) view() string            { return s.folder + "view" }
func (s *store) joiner(id string) string { return s.folder + "join/" + viewstore.Segment(id) }

// Read implements [cluster.Store] with one linearizable range request, which reads a
// single revision.
func (s *store) Read(ctx context.Context) (cluster.Record, error) {
	folder, err := s.keys.Get(ctx, s.folder, clientv3.WithPrefix())
	if err == nil && folder.Header.GetRevision() <= 0 {
		err = errUnexpectedResponse
	}
	if err != nil {
		return cluster.Record{}, s.failed("read "+s.folder, err)
	}
	record := cluster.Record{Revision: uint64(folder.Header.GetRevision())}
	for _, kv := range folder.Kvs {
		switch id, joins := strings.CutPrefix(string(kv.Key), s.joiner("")); {
		case string(kv.Key) == s.view() && kv.ModRevision > 0:
			record.Data, record.Version = append([]byte{}, kv.Value...), uint64(kv.ModRevision)
		case joins && id != "":
			record.Joiners = append(record.Joiners, kv.Value)
		}
	}
	return record, nil
}

// Write implements [cluster.Store]. A key that does not exist has revision 0.
func (s *store) Write(ctx context.Context, data []byte, version uint64) (uint64, error) {
	done, err := s.keys.Txn(ctx).
		If(clientv3.Compare(clientv3.ModRevision(s.view()), "=", int64(version))).
		Then(clientv3.OpPut(s.view(), string(data))).
		Commit()
	switch {
	case err != nil:
	case !done.Succeeded:
		err = cluster.ErrConflict
	case done.Header.GetRevision() <= 0:
		err = errUnexpectedResponse
	}
	if err != nil {
		return 0, s.failed("write "+s.view(), err)
	}
	return uint64(done.Header.GetRevision()), nil
}

// Wait implements [cluster.Store].
func (s *store) Wait(ctx context.Context, since cluster.Record) error {
	err := s.pace.Begin(ctx)
	if err == nil {
		err = s.call(ctx, func(ctx context.Context) error { return s.watch(ctx, int64(since.Revision)) })
		s.pace.End(err)
	}
	if err != nil {
		return s.failed("watch "+s.folder, err)
	}
	return nil
}

// watch returns when the cluster's keys may have changed since revision, or after
// waitTime. It uses a raw stream instead of the client's Watch, which resumes
// automatically after a broken connection. If etcd has lost its data, such a watch would
// wait for a revision that is far in the future.
func (s *store) watch(ctx context.Context, revision int64) error {
	watching, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	late := time.AfterFunc(answerTimeout, cancel)
	defer late.Stop()
	stream, err := s.watches.Watch(watching)
	if err == nil {
		err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{
			Key: []byte(s.folder), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(s.folder)), StartRevision: revision + 1,
		}}})
	}
	if errors.Is(err, io.EOF) {
		err = nil // the server ended the stream, and Recv returns the reason
	}
	for begun := false; ; {
		var r *pb.WatchResponse
		if err == nil {
			r, err = stream.Recv()
		}
		switch {
		case err != nil && ctx.Err() == nil && watching.Err() != nil && begun:
			return nil // the wait ended without a change
		case err != nil && ctx.Err() == nil && watching.Err() != nil:
			return errNoResponse
		case err != nil:
			return clientv3.ContextError(ctx, err)
		case r.GetCanceled() && r.GetCompactRevision() == 0:
			return canceled(r.GetCancelReason())
		// compaction, a change, or loss of data
		case r.GetCanceled(), len(r.GetEvents()) > 0, r.GetHeader().GetRevision() < revision:
			return nil
		case r.GetCreated() && !begun:
			begun = true
			late.Reset(waitTime)
		}
	}
}

// canceled converts a watch's cancel reason, which is formatted as a gRPC error, to an
// etcd error.
func canceled(reason string) error {
	if _, words, ok := strings.Cut(reason, "desc = "); ok {
		reason = words
	}
	return rpctypes.Error(errors.New(reason))
}

// Show implements [cluster.Store]. It does nothing, because the view already lists the
// members.
func (s *store) Show(ctx context.Context, _ cluster.Member) error { return ctx.Err() }

// Close implements [cluster.Store].
func (s *store) Close(ctx context.Context) error {
	err := s.Withdraw(ctx)
	s.close()
	return err
}
