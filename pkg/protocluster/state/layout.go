package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
)

// A layout is a Format without its type parameter. It reads stored state without activating it.
type layout struct {
	codec   *codec.Codec
	journal *journal // nil unless the kind stores events
}

func layoutOf[T any](f Format[T]) (layout, error) {
	if f == nil {
		f = Type[T]{}
	}
	return f.layout()
}

func (t Type[T]) layout() (layout, error) {
	c, err := t.codec()
	return layout{codec: c}, err
}

// equals reports whether l and other read the same data, as far as that can be known without calling them.
func (l layout) equals(other layout) bool {
	switch {
	case !l.codec.ReadsLike(other.codec):
		return false
	case l.journal == nil, other.journal == nil:
		return l.journal == other.journal
	}
	return l.journal.events.ReadsLike(other.journal.events)
}

// read returns the state of id at the version of r. If the events of that version have been erased meanwhile, it
// replaces r with the current record.
func (l layout) read(ctx context.Context, store Store, id cluster.Identity, r *Record) (value any, err error) {
	defer func() {
		if v := recover(); v != nil { // in Lift or Apply
			err = fmt.Errorf("%w: panic: %v", errUnreadable, v)
		}
		if err != nil {
			err = fmt.Errorf("read %q: %w", id, err)
		}
	}()
	for l.journal != nil {
		h := history{journal: l.journal, client: &storeClient{backend: &backend{store: store}, place: place{id: id}}}
		if value, err = h.restore(ctx, *r); !errors.Is(err, errUnreadable) && !h.snapshotDue { // no event is missing
			return value, err
		}
		now, loadErr := store.Load(ctx, id, actor.Token{})
		erased := now.Taken != r.Taken || now.Version < r.Version // erasing replaces the snapshot
		if loadErr != nil || !erased {
			return value, cmp.Or(loadErr, err)
		}
		*r = now
	}
	if value, err = l.codec.Read(r.State.Type, r.State.JSON); err != nil {
		return nil, fmt.Errorf("%w: %w", errUnreadable, err)
	}
	return value, nil
}

// checkNoEvents returns an error if l would ignore events that follow the state in r.
func (l layout) checkNoEvents(ctx context.Context, store Store, id cluster.Identity, r Record) error {
	if l.journal != nil || r.Version == r.Taken {
		return nil
	}
	events, err := store.Journal(ctx, id, r.Taken, 1)
	if len(events) > 0 {
		return fmt.Errorf("%q has events; pass the kind's state.Journal as the format", id)
	}
	return err
}

// readers is the number of identities that are read at a time. A store may combine those calls.
const readers = 64

// readEach calls read with each number below n, and returns the first error.
func readEach(n int, read func(i int) error) error {
	if n == 1 { // spare it a goroutine
		return read(0)
	}
	errs := make([]error, n)
	var reading sync.WaitGroup
	for first := range min(n, readers) {
		reading.Go(func() {
			for i := first; i < n; i += readers {
				if errs[i] = read(i); errs[i] != nil {
					return
				}
			}
		})
	}
	reading.Wait()
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		return errs[i]
	}
	return nil
}
