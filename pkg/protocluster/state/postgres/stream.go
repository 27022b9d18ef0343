package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/groupcommit"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres/internal/connection"
)

// This file reads large states.
//
// On a slow link, a large state can take longer than any fixed timeout. A batch of loads or a page of an index therefore leaves it
// out, and its caller reads the record or the page again as a stream of slices, each of which shows progress.

const (
	wholeState = `state::text`
	// stateUnlessLarge is the state of a row, or the empty string, which is not JSON, if that has more than 256 KiB.
	stateUnlessLarge = `CASE WHEN octet_length(state::text) > 262144 THEN '' ELSE state::text END`

	// A query between slicedPrefix and slicedSuffix, which has the columns of an index entry, returns each of its rows once for every
	// 64 KiB of the state, with that slice. Like text, it is in the connection's encoding. A row without a state has one empty slice.
	slicedPrefix = `SELECT key, identity, version, type, taken, changed, writer, length(data),
			substr(data, generate_series(1, greatest(length(data), 1), 65536), 65536)
		FROM (SELECT key, identity, version, type, taken, changed, writer, convert_to(coalesce(state, ''), pg_client_encoding()) AS data
			FROM (`
	slicedSuffix = `) AS e (key, identity, version, type, state, taken, changed, writer) OFFSET 0) s`

	// selectAsEntry returns one record as an index entry without a key.
	selectAsEntry = `SELECT NULL::bytea, identity, version, type, ` + wholeState + `, taken, changed, writer
		FROM grain_state WHERE kind = $1 AND identity = $2`
)

// A stateForm says how much of a state a read includes.
type stateForm uint8

const (
	withoutMaps stateForm = iota // the state's own row
	withMaps                     // also the entries of its maps; see maps.go
	withoutState
)

// whole returns the expression for the state of a row of grain_state.
func (f stateForm) whole() string {
	if f == withMaps {
		return stateWithMaps
	}
	return wholeState
}

// applyTo returns a statement in which stateUnlessLarge has the form f.
func (f stateForm) applyTo(statement string) string {
	switch f {
	case withMaps:
		return strings.Replace(statement, stateUnlessLarge, stateWithMapsUnlessLarge, 1)
	case withoutState:
		return strings.Replace(statement, stateUnlessLarge, `NULL::text`, 1)
	default:
		return statement
	}
}

// stateWasOmitted reports whether stateUnlessLarge has left out the state.
func stateWasOmitted(state driver.Value) bool { return state.JSON != nil && len(state.JSON) == 0 }

// streamSemaphore limits the connections that streams occupy. It has a value for each stream in progress.
type streamSemaphore chan struct{}

func (s streamSemaphore) acquire(ctx context.Context) error {
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the state has a large size, and is still waiting for others to load: %w", ctx.Err())
	}
}

func (s streamSemaphore) release() { <-s }

// loadLarge reads the record of l again, with its state, as the last query of p. If ignoreDeadline is set, ctx limits only the wait for
// the stream to begin.
func (s *Store) loadLarge(ctx context.Context, p *pipeline, l *loadResult, ignoreDeadline bool) error {
	if err := s.largeLoads.acquire(ctx); err != nil {
		return err
	}
	defer s.largeLoads.release()
	if ignoreDeadline {
		ctx = context.WithoutCancel(ctx)
	}

	found, err := s.streamEntries(ctx, p, s.sendDurable, selectAsEntry, l.id.Kind, l.id.Identity)
	if err != nil {
		return err
	}
	var r driver.Record // the row may have been deleted since the batch
	if len(found) > 0 {
		r = found[0].Record
	}
	l.replaceRecord(r)
	return nil
}

// readLargePage is like readPage, but leaves out no state. Like every query, it doesn't wait for a standby.
func (s *Store) readLargePage(ctx context.Context, q driver.IndexQuery, form stateForm) ([]driver.IndexEntry, error) {
	if err := s.largePages.acquire(ctx); err != nil {
		return nil, err
	}
	defer s.largePages.release()

	p := newPipeline()
	p.Workload = connection.Queries
	statement, args := pageStatement(q, form.whole())
	return failOnSentinel(s.streamEntries(ctx, p, s.send, statement, args...))
}

// streamEntries adds a query for index entries to p, sends it, and joins the slices of their states.
func (s *Store) streamEntries(
	ctx context.Context, p *pipeline, send func(context.Context, *pipeline) error, query string, args ...any,
) ([]driver.IndexEntry, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var (
		entries []driver.IndexEntry
		e       driver.IndexEntry // the one whose slices are arriving
		key     []byte
		size    int // of its whole state
		slice   []byte
	)
	r := &e.Record
	row := []any{&key, &e.Identity, &r.Version, &r.State.Type, &r.Taken, &r.Changed, &r.Writer, &size, &slice}
	p.QueueStream(slicedPrefix+query+slicedSuffix, args, row, func() error {
		if s.closing.Load() {
			cancel() // or the driver would read the remaining rows
			return groupcommit.ErrClosed
		}
		r.State.JSON = append(slices.Grow(r.State.JSON, size-len(r.State.JSON)), slice...)
		if isComplete := len(r.State.JSON) == size; isComplete {
			e.Key = string(key)
			entries = append(entries, e)
			r.State.JSON = nil
			size = 0
		}
		return nil
	})
	if err := send(ctx, p); err != nil {
		return nil, fmt.Errorf("read a large state, after %d of %d bytes: %w", len(r.State.JSON), size, err)
	}
	return entries, nil
}
