package consul

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
)

const (
	// waitTime is the duration of one blocking query. If Consul is restored from a
	// snapshot between a Read and a Wait, the change can go unnoticed for this long.
	waitTime = 15 * time.Second
	// maxWaits is the number of consecutive blocking queries that Wait makes while
	// nothing changes. Each Wait is followed by a Read, which costs Consul's leader more
	// than a blocking query does.
	maxWaits = 3
	// waitSlack allows for network and server delays. It is in addition to Consul's
	// jitter of up to one sixteenth of waitTime.
	waitSlack = 5 * time.Second
)

// A store is a node's handle on a cluster's keys:
//
//	<folder>view       the view record
//	<folder>join/<id>  a join request
type store struct {
	*agent

	folder      string // ends in a slash
	cluster     string // the cluster's name
	service     string // Config.Service; empty means the default
	access      string // the permission that the node needs: "read" or "write"
	log         *slog.Logger
	waits       keepalive.RateLimiter
	strictNames atomic.Bool // Consul rejects this cluster's key names in paths

	announced *keepalive.Registration

	showing *keepalive.Outage
	showMu  keepalive.Mutex
	shown   *registration // guarded by showMu
}

var _ cluster.Store = (*store)(nil)

func (s *store) view() string            { return s.folder + "view" }
func (s *store) joiner(id string) string { return s.folder + "join/" + viewstore.Segment(id) }

// Read implements [cluster.Store] with one consistent listing, which Consul serves from a
// single snapshot.
func (s *store) Read(ctx context.Context) (cluster.Record, error) {
	query := (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx)
	pairs, meta, err := s.list(query)
	if err == nil {
		err = checkIndexes(meta, pairs...)
	}
	if err != nil {
		return cluster.Record{}, s.failed("read "+s.folder, s.keys(), err)
	}
	record := cluster.Record{Revision: meta.LastIndex}
	for _, pair := range pairs {
		switch id, joins := strings.CutPrefix(pair.Key, s.joiner("")); {
		case pair.Key == s.view():
			record.Data, record.Version = append([]byte{}, pair.Value...), pair.ModifyIndex
		case joins && id != "":
			record.Joiners = append(record.Joiners, pair.Value)
		}
	}
	if record.Version > 0 {
		return record, nil
	}
	// Without permission, a listing is just empty. Reading a single key reports the
	// error.
	pair, err := s.get(s.view(), query)
	if err != nil {
		return cluster.Record{}, s.failed("read "+s.view(), s.keys(), err)
	}
	if pair != nil && pair.ModifyIndex > 0 { // written since the listing
		record.Data, record.Version = append([]byte{}, pair.Value...), pair.ModifyIndex
	}
	return record, nil
}

// Write implements [cluster.Store]. It wraps the check-and-set in a transaction, because
// that response includes the new version.
func (s *store) Write(ctx context.Context, data []byte, version uint64) (uint64, error) {
	version, err := s.transact(ctx, api.KVTxnOp{Verb: api.KVCAS, Key: s.view(), Value: data, Index: version})
	if err != nil {
		return 0, s.failed("write "+s.view(), s.keys(), err)
	}
	return version, nil
}

// transact runs op as a transaction and returns the key's new version.
func (s *store) transact(ctx context.Context, op api.KVTxnOp) (uint64, error) {
	op.Namespace, op.Partition = s.namespace, s.partition // Consul ignores the request's own values
	var done api.TxnResponse
	if _, err := s.Raw().Write("/v1/txn", api.TxnOps{{KV: &op}}, &done, new(api.WriteOptions).WithContext(ctx)); err != nil {
		return 0, refusal(err)
	}
	for _, result := range done.Results {
		if result != nil && result.KV != nil && result.KV.ModifyIndex > 0 {
			return result.KV.ModifyIndex, nil
		}
	}
	return 0, errUnexpectedResponse
}

// refusal extracts the cause from the error of a rolled-back transaction. It returns
// other errors unchanged.
func refusal(err error) error {
	status, ok := errors.AsType[api.StatusError](err)
	if !ok || status.Code != http.StatusConflict {
		return err
	}
	var done api.TxnResponse
	if json.Unmarshal([]byte(status.Body), &done) != nil || len(done.Errors) == 0 || done.Errors[0] == nil {
		return errUnexpectedResponse
	}
	what := done.Errors[0].What
	switch {
	case strings.Contains(what, "index is stale"):
		return cluster.ErrConflict
	case denied(what):
		return api.StatusError{Code: http.StatusForbidden, Body: what}
	}
	return errors.New(what)
}

// Wait implements [cluster.Store] with blocking queries on the cluster's keys.
func (s *store) Wait(ctx context.Context, since cluster.Record) error {
	for range maxWaits {
		if now, err := s.blocked(ctx, since.Revision); err != nil || now != since.Revision {
			return err
		}
	}
	return nil
}

// blocked returns the index of the cluster's keys once it changes, or after waitTime. It
// uses the same query as Read, because indexes of different queries are not comparable.
func (s *store) blocked(ctx context.Context, index uint64) (now uint64, err error) {
	if err := s.waits.Begin(ctx); err != nil {
		return 0, s.failed("watch "+s.folder, s.keys(), err)
	}
	bounded, cancel := context.WithTimeout(ctx, waitTime+waitTime/16+waitSlack)
	defer cancel()
	query := (&api.QueryOptions{WaitIndex: index, WaitTime: waitTime}).WithContext(bounded)
	_, meta, err := s.list(query)
	if err == nil {
		err = checkIndexes(meta)
	}
	s.waits.End(err)
	if err != nil {
		return 0, s.failed("watch "+s.folder, s.keys(), err)
	}
	return meta.LastIndex, nil
}

// Close implements [cluster.Store].
func (s *store) Close(ctx context.Context) error {
	err := errors.Join(s.Withdraw(ctx), s.deregister(ctx))
	s.transport.CloseIdleConnections()
	return err
}

// lockFailed wraps the error of a call that timed out while waiting for a lock.
func (s *store) lockFailed(operation string, err error) error { return s.failed(operation, "", err) }

// checkIndexes returns errUnexpectedResponse if a response has a zero index. Consul's indexes start at
// 1.
func checkIndexes(meta *api.QueryMeta, pairs ...*api.KVPair) error {
	if meta.LastIndex == 0 || slices.ContainsFunc(pairs, func(p *api.KVPair) bool { return p == nil || p.ModifyIndex == 0 }) {
		return errUnexpectedResponse
	}
	return nil
}
