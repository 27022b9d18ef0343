package postgres

import (
	"context"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/group"
)

// On a slow link, a large state can take longer than any fixed timeout. A batch of loads or a page of an index therefore leaves it
// out, and its caller reads it as a stream of slices, each of which shows progress.

const (
	// unlessLarge is the state of a row, or the empty string, which is not JSON, if that has more than 256 KiB.
	unlessLarge = `CASE WHEN octet_length(state::text) > 262144 THEN '' ELSE state::text END`
	// selectSlices returns a record once for each 64 KiB of its state, with that slice. Like text, it is in the connection's encoding.
	// A state that has been deleted since the batch has one empty slice.
	selectSlices = `SELECT version, type, taken, changed, writer, length(data),
			substr(data, generate_series(1, greatest(length(data), 1), 65536), 65536)
		FROM (SELECT version, type, taken, changed, writer, convert_to(coalesce(state::text, ''), pg_client_encoding()) AS data
			FROM grain_state WHERE kind = $1 AND identity = $2 OFFSET 0) s`
)

// isLeftOut reports whether unlessLarge has left out the state.
func isLeftOut(state driver.Value) bool { return state.JSON != nil && len(state.JSON) == 0 }

// completeEntries reads the states that the entries of an index lack.
func (s *Store) completeEntries(ctx context.Context, kind string, entries []driver.IndexEntry) error {
	read := map[string]driver.Record{} // an identity may have many keys
	for i := range entries {
		e := &entries[i]
		if !isLeftOut(e.Record.State) {
			continue
		}

		r, ok := read[e.Identity]
		if !ok {
			l := loaded{readAhead: readAhead{id: cluster.Identity{Kind: kind, Identity: e.Identity}}}
			if err := s.loadLarge(ctx, &l, false); err != nil {
				return fmt.Errorf("%s: %w", l.id, err)
			}
			r, read[e.Identity] = l.Record, l.Record
		}
		e.Record, e.Outdated = r, r.Version != e.Record.Version || r.Writer != e.Record.Writer
	}
	return nil
}

// loadLarge reads the record of l again, with its state. If patient is set, ctx limits only the wait for its turn.
func (s *Store) loadLarge(ctx context.Context, l *loaded, patient bool) error {
	select {
	case s.largeLoads <- struct{}{}:
		defer func() { <-s.largeLoads }()
	case <-ctx.Done():
		return fmt.Errorf("the state has a large size, and is still waiting for others to load: %w", ctx.Err())
	}
	if patient {
		ctx = context.WithoutCancel(ctx)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var (
		r     driver.Record
		size  int
		slice []byte
	)
	p := newPipeline()
	row := []any{&r.Version, &r.State.Type, &r.Taken, &r.Changed, &r.Writer, &size, &slice}
	p.QueueStream(selectSlices, []any{l.id.Kind, l.id.Identity}, row, func() error {
		if s.closing.Load() {
			cancel() // or the driver would read the remaining rows
			return group.ErrClosed
		}
		r.State.JSON = append(slices.Grow(r.State.JSON, size-len(r.State.JSON)), slice...)
		return nil
	})
	if err := s.sendDurable(ctx, p); err != nil {
		return fmt.Errorf("read a large state, after %d of %d bytes: %w", len(r.State.JSON), size, err)
	}

	if changed := r.Version != l.Version || r.Writer != l.Writer; changed {
		l.hasEvents, l.hasKeys = false, false
	}
	l.Record = r
	return nil
}
