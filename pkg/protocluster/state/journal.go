package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Journal says how a kind keeps what has happened, as events of type E, from which its
// state T follows.
type Journal[T, E any] struct {
	State Type[T] // of the snapshots, which save the replay of all events before
	Event Type[E]
	// Apply changes t as event says, and does nothing else: it is called when the event is
	// raised, and again for each activation that finds it in the store. Nothing else may
	// change the state.
	Apply func(t *T, event *E)
	// Every is how many events there are between two snapshots; 0 means 100.
	Every int
}

// KeepJournal is Keep for kinds that keep events: handlers call Raise, and only read what
// Of returns. All events stay in the store, where Follow finds them.
func KeepJournal[T, E any](store Store, j Journal[T, E]) cluster.KindOption {
	state, err := j.State.codec()
	events, eventErr := j.Event.codec()
	err = errors.Join(err, eventErr)
	switch {
	case j.Apply == nil:
		err = errors.Join(err, errors.New("the Journal has no Apply, which makes the state of the events"))
	case j.Every < 0:
		err = errors.Join(err, errors.New("a snapshot comes after a negative number of events; 0 means 100"))
	case j.State.Manual || j.Event.Manual:
		err = errors.Join(err, errors.New("a Journal cannot be Manual: its events are saved before the reply leaves"))
	}
	apply := func(t, event any) { j.Apply(t.(*T), event.(*E)) }
	kept := &journal{codec: events, apply: apply, every: uint64(cmp.Or(j.Every, 100))}
	return kindOption(&keeper{store: store, codec: state, journal: kept}, err)
}

// journal is a Journal without its types.
type journal struct {
	codec *codec
	apply func(value, event any)
	every uint64
}

// Raise says that event has happened to the virtual actor whose handler got ctx: its
// state changes at once, and the event is saved before the reply leaves. Do not modify it
// after that. If it cannot be stored, who asked gets an error, whatever the handler replies.
func Raise[E any](ctx context.Context, event *E) {
	g := of(ctx)
	if g == nil {
		logMisuse(ctx, "keeps no events; give it the option state.KeepJournal")
		return
	}
	g.raise(event, reflect.TypeFor[E]())
}

func (g *activation) raise(event any, t reflect.Type) {
	if g.failure != nil {
		return
	}
	if g.journal == nil || reflect.TypeOf(g.journal.codec.fresh()) != reflect.PointerTo(t) {
		g.reject(fmt.Errorf("the kind keeps no events of type %v; say so with state.KeepJournal", t))
		return
	}
	value, err := g.journal.codec.event(event)
	if err != nil {
		g.reject(err)
		return
	}
	g.events = append(g.events, value)
	g.journal.apply(g.value, event)
}

// pageSize is how many events are read at a time.
const pageSize = 1000

// since returns the events that a stored state does not know.
func (j *journal) since(ctx context.Context, store Store, id cluster.Identity, r Record) ([]Event, error) {
	var all []Event
	for last := r.Taken; last < r.Version; {
		events, err := store.Journal(ctx, id, last, pageSize)
		if err != nil {
			return nil, err
		}
		for _, e := range events {
			if last = e.Version; last <= r.Version { // later ones are of another activation
				all = append(all, e)
			}
		}
		if len(events) < pageSize {
			break
		}
	}
	return all, nil
}

// replay applies a stored event.
func (j *journal) replay(value any, e Event) error {
	if e.JSON == nil {
		return errors.New("it is empty")
	}
	event, err := j.codec.read(e.Value)
	if err == nil {
		j.apply(value, event)
	}
	return err
}
