// Package viewstore implements [cluster.Store] on the tables of a SQL database. It holds the
// code that packages postgres and sqlite share. The view is the row that lists a cluster's members, and a join request is a row with
// which a node asks them to admit it.
//
// Versions are random. A counter would repeat after a failover or a restore, and a write that
// was based on a lost record could then replace a different one.
//
// Announce starts a goroutine that renews the join request until Withdraw or Close.
package viewstore

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
)

const (
	// TTL is how long a join request lasts unless it is renewed.
	TTL = 4 * keepalive.Interval
	// pollTimeout bounds each query of Wait, so that Wait abandons a dead connection.
	pollTimeout = 2 * time.Second
	// waitTime is how long Wait blocks if nothing changes.
	waitTime = 45 * time.Second
)

// Tables is one node's access to grain_view and grain_join, for its cluster's rows. Every method
// returns when its context is done, and all except Close are safe for concurrent use.
type Tables interface {
	// Rows returns the view and the unexpired join requests from one snapshot. It omits their
	// data unless withData is true.
	Rows(ctx context.Context, withData bool) ([]Row, error)
	// Swap replaces the view if it has the given version, or creates it if version is 0 and
	// there is none. It reports whether it did.
	Swap(ctx context.Context, version int64, next Row) (bool, error)
	// Put stores a join request for [TTL], and deletes the expired ones.
	Put(ctx context.Context, id string, request Row) error
	// Delete deletes a join request, if it exists.
	Delete(ctx context.Context, id string) error
	// LastEpoch returns the highest epoch in grain_state if there is no view, and otherwise 0.
	LastEpoch(ctx context.Context) (int64, error)
	Close(ctx context.Context) error
}

// A Row is the view or a join request.
type Row struct {
	IsView  bool
	Version int64
	Data    []byte
}

func newRow(data []byte) Row {
	return Row{Version: 1 + rand.Int64N(math.MaxInt64), Data: append([]byte{}, data...)} // nil would be NULL
}

// Config describes a [Store].
type Config struct {
	Tables Tables
	// Name is the name of the store's package, and Where describes the database. Both appear in errors.
	Name, Where string
	// Poll is the interval at which Wait looks for changes.
	Poll time.Duration
	// Processes proves that other members have exited. It may be nil.
	Processes membership.Processes
	// Connections is zero for a database without a server.
	Connections Connections
}

// Connections is the number of connections that a member may open, and that the server accepts. A Limit of 0 is unknown.
type Connections struct{ PerMember, Limit int }

// Store is a node's connection to the view store.
type Store struct {
	config      Config
	joinRequest *keepalive.Registration
	advisor     *advisor
}

var (
	_ cluster.Store           = (*Store)(nil)
	_ membership.ExitEvidence = (*Store)(nil)
)

// New returns a store for node. Closing it closes config.Tables.
func New(node cluster.Node, config Config) *Store {
	log := node.Logger().With("cluster", node.ClusterName())
	s := &Store{config: config, advisor: &advisor{node: node, log: log}}
	s.joinRequest = keepalive.NewRegistration(keepalive.NewOutage(log, config.Name, "join request"), s.wrapError)
	return s
}

// wrapError adds the operation and the database to err, unless err is nil.
func (s *Store) wrapError(operation string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %s in %s: %w", s.config.Name, operation, s.config.Where, err)
}

// Read implements [cluster.Store].
func (s *Store) Read(ctx context.Context) (cluster.Record, error) {
	const withData = true
	rows, err := s.config.Tables.Rows(ctx, withData)
	if err != nil {
		return cluster.Record{}, s.wrapError("read the view", err)
	}

	record := cluster.Record{Revision: revision(rows)}
	for _, r := range rows {
		switch {
		case !r.IsView:
			record.Joiners = append(record.Joiners, r.Data)
		case record.Data != nil: // members that chose different rows would form separate clusters
			return cluster.Record{}, s.wrapError("read the view", fmt.Errorf("grain_view has several rows for this cluster, "+
				"because it lacks its primary key; run %s; ALTER TABLE grain_view ADD PRIMARY KEY (cluster)",
				deleteViewSQL(s.advisor.node.ClusterName())))
		default:
			record.Data = append([]byte{}, r.Data...)
			record.Version = uint64(r.Version)
		}
	}
	s.advisor.checkConnections(record.Data, s.config.Connections)
	return record, nil
}

// revision combines the rows' random versions, regardless of their order.
func revision(rows []Row) uint64 {
	sum := uint64(1) // differs from that of a zero Record
	for _, r := range rows {
		sum += uint64(r.Version)
	}
	return sum
}

// Write implements [cluster.Store].
func (s *Store) Write(ctx context.Context, data []byte, version uint64) (uint64, error) {
	next := newRow(data)
	swapped, err := s.config.Tables.Swap(ctx, int64(version), next)
	if err == nil && !swapped {
		err = cluster.ErrConflict
	}
	if err != nil {
		return 0, s.wrapError("write the view", err)
	}
	s.advisor.warnIfWaitingToReplace(data)
	return uint64(next.Version), nil
}

// Wait implements [cluster.Store] by polling. Notifications would not pass through a connection
// pooler, and would not report a rollback or an expired join request.
func (s *Store) Wait(ctx context.Context, since cluster.Record) error {
	for begin := time.Now(); time.Since(begin) < waitTime; {
		if changed, err := s.poll(ctx, since.Revision); changed || err != nil {
			return s.wrapError("watch the view", err)
		}
	}
	return nil
}

// poll waits for one interval, which is also the backoff after an error, and then reports
// whether the revision has changed.
func (s *Store) poll(ctx context.Context, since uint64) (bool, error) {
	if !background.Sleep(ctx, s.config.Poll) {
		return false, ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	const withData = false
	rows, err := s.config.Tables.Rows(ctx, withData)
	return err != nil || revision(rows) != since, err
}

// Announce implements [cluster.Store].
func (s *Store) Announce(ctx context.Context, id string, data []byte) error {
	return s.joinRequest.Set(ctx, &joinRequest{store: s, id: id, row: newRow(data)})
}

// Withdraw implements [cluster.Store].
func (s *Store) Withdraw(ctx context.Context) error { return s.joinRequest.Clear(ctx) }

// Show implements [cluster.Store]. It does nothing, because the view already lists the members.
func (s *Store) Show(ctx context.Context, _ cluster.Member) error { return ctx.Err() }

// Close implements [cluster.Store].
func (s *Store) Close(ctx context.Context) error {
	return errors.Join(s.Withdraw(ctx), s.wrapError("close the connection", s.config.Tables.Close(ctx)))
}

// Processes implements [membership.ExitEvidence].
func (s *Store) Processes() membership.Processes { return s.config.Processes }

// LastEpoch implements [membership.ExitEvidence].
func (s *Store) LastEpoch(ctx context.Context) (uint64, error) {
	epoch, err := s.config.Tables.LastEpoch(ctx)
	return uint64(max(epoch, 0)), s.wrapError("read the fencing tokens", err)
}

// A joinRequest is a join request. It implements [keepalive.Entry].
type joinRequest struct {
	store *Store
	id    string
	row   Row
}

func (r *joinRequest) Create(ctx context.Context) error {
	return r.store.wrapError("write the join request", r.store.config.Tables.Put(ctx, r.id, r.row))
}

func (r *joinRequest) Renew(ctx context.Context) error { return r.Create(ctx) }

func (r *joinRequest) Delete(ctx context.Context) error {
	return r.store.wrapError("withdraw the join request", r.store.config.Tables.Delete(ctx, r.id))
}
