package scan

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// An echo shows what a wrapper does to messages. The library calls the wrapper's Backlog or Inbox with an echo in the
// context, and the store at its base answers with the echo's messages instead of reading any.
//
// A scan and the inspector's queries bypass a wrapper. Their results would be wrong for one that changes identities, hides
// messages or combines several stores, and the type of a wrapper doesn't show whether it does.
type echo struct {
	base     driver.Store
	id       cluster.Identity // the argument of the call
	messages []driver.Message

	answered atomic.Bool
	diverted atomic.Bool // the call has reached another store, or has had another argument
}

type echoKey struct{}

// Echoed returns the result of a call of store's Backlog or Inbox with the argument id, if ctx has an echo.
func Echoed(ctx context.Context, store driver.Store, id cluster.Identity) (messages []driver.Message, ok bool) {
	e, ok := ctx.Value(echoKey{}).(*echo)
	switch {
	case !ok:
		return nil, false
	case store != e.base:
		e.diverted.Store(true)
		return nil, true
	case e.answered.Swap(true): // the wrapper is reading the next page
		return nil, true
	case id != e.id:
		e.diverted.Store(true)
	}
	return slices.Clone(e.messages), true
}

// ErrAltered means that a wrapper changes what its base store returns, so the library must not bypass it.
var ErrAltered = errors.New("the type that wraps the store changes its messages")

// Passes reports whether the Backlog of wrapper forwards after to its base store alone, and returns the given messages
// unchanged, apart from their data. The base store must be one of the library's own.
func Passes(ctx context.Context, wrapper driver.Store, now time.Time, after cluster.Identity, messages []driver.Message) bool {
	e := &echo{base: wrapper.Base(), id: after, messages: messages}
	got, err := wrapper.Backlog(context.WithValue(ctx, echoKey{}, e), now, after, len(messages)+1)
	same := slices.EqualFunc(got, messages, func(a, b driver.Message) bool {
		a.Payload.Data, b.Payload.Data = nil, nil // see Unwrap
		return reflect.DeepEqual(a, b)
	})
	return err == nil && same && e.answered.Load() && !e.diverted.Load()
}

// Unwrap returns the payload that the receiver of the stored message m gets from the Inbox of wrapper, which may
// decrypt it, for example. The base store must be one of the library's own.
func Unwrap(ctx context.Context, wrapper driver.Store, m driver.Message) (driver.Payload, error) {
	e := &echo{base: wrapper.Base(), id: m.To, messages: []driver.Message{m}}
	got, err := wrapper.Inbox(context.WithValue(ctx, echoKey{}, e), m.To, time.Now(), 1)
	if err != nil {
		return driver.Payload{}, err
	}
	if len(got) != 1 || got[0].ID != m.ID {
		return driver.Payload{}, ErrAltered
	}
	return got[0].Payload, nil
}
