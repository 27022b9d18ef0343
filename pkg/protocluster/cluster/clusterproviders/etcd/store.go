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
	"github.com/protocluster/workshop/pkg/protocluster/internal/upkeep"
)

const (
	// waitTime is how long a Wait lasts if nothing happens.
	waitTime = 45 * time.Second
	// answerTimeout is how long etcd may take to say that it watches.
	answerTimeout = 5 * time.Second
)

// store is one node's use of a cluster's folder:
//
//	<folder>view       the record
//	<folder>join/<id>  an announcement
type store struct {
	*agent

	keys    clientv3.KV
	watches pb.WatchClient
	leases  pb.LeaseClient
	folder  string // ends in a slash
	access  string // what the node needs: "read" or "readwrite"
	pace    upkeep.Pace

	announcing *upkeep.Outage

	turn      upkeep.Turn   // of what announced is at work on
	announced *announcement // guarded by turn
}

var _ cluster.Store = (*store)(nil)

func (s *store) view() string            { return s.folder + "view" }
func (s *store) joiner(id string) string { return s.folder + "join/" + segment(id) }

// Read implements cluster.Store by one linearizable range, all of which is of one
// revision.
func (s *store) Read(ctx context.Context) (cluster.Record, error) {
	folder, err := s.keys.Get(ctx, s.folder, clientv3.WithPrefix())
	if err == nil && folder.Header.GetRevision() <= 0 {
		err = errForeign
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

// Write implements cluster.Store. A key that is not there has the revision 0.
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
		err = errForeign
	}
	if err != nil {
		return 0, s.failed("write "+s.view(), err)
	}
	return uint64(done.Header.GetRevision()), nil
}

// Wait implements cluster.Store.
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

// watch returns when something has happened in the folder after a revision, or may have,
// or after waitTime. It has a stream to itself instead of the client's Watch, which goes
// on by itself after the connection broke, and then waits for revisions that an etcd
// which lost its data will not have for long.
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
			return nil // the time is up
		case err != nil && ctx.Err() == nil && watching.Err() != nil:
			return errSilent
		case err != nil:
			return clientv3.ContextError(ctx, err)
		case r.GetCanceled() && r.GetCompactRevision() == 0:
			return canceled(r.GetCancelReason())
		case r.GetCanceled(), len(r.GetEvents()) > 0, r.GetHeader().GetRevision() < revision: // etcd has begun anew
			return nil
		case r.GetCreated() && !begun:
			begun = true
			late.Reset(waitTime)
		}
	}
}

// canceled is why etcd does not watch, which it says in the words of an error of gRPC.
func canceled(reason string) error {
	if _, words, ok := strings.Cut(reason, "desc = "); ok {
		reason = words
	}
	return rpctypes.Error(errors.New(reason))
}

// Show implements cluster.Store. People see the members in the record.
func (s *store) Show(ctx context.Context, _ cluster.Member) error { return ctx.Err() }

// Close implements cluster.Store.
func (s *store) Close(ctx context.Context) error {
	err := s.Withdraw(ctx)
	s.close()
	return err
}
