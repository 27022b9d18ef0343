package grain_test

import (
	"context"
	"errors"
	"maps"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
)

// shelf stores the carts' changes across activations and records their lifecycle events.
type shelf struct {
	mu      sync.Mutex
	changes map[string][]*shoppb.Change // by identity
	ends    []error                     // reasons passed to OnStop
	starts  int
	failing error // returned by OnStart
	other   chan any
}

func newShelf() *shelf {
	return &shelf{changes: map[string][]*shoppb.Change{}, other: make(chan any, 100)}
}

func (s *shelf) note(f func(s *shelf)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f(s)
}

func (s *shelf) kind(opts ...cluster.KindOption) cluster.Kind {
	return shoppb.NewCartKind(func() shoppb.CartGrain { return &cart{shelf: s} }, opts...)
}

// cart is a grain that stores its changes on a shelf.
type cart struct {
	shelf    *shelf
	id       string
	changes  []*shoppb.Change
	watchers []*grain.Stream[*shoppb.Change]
}

func (c *cart) OnStart(ctx grain.Context) (err error) {
	c.id = ctx.Identity().Identity
	c.shelf.note(func(s *shelf) {
		s.starts++
		err = s.failing
		c.changes = s.changes[c.id]
	})
	return err
}

func (c *cart) OnStop(_ grain.Context, reason error) {
	c.shelf.note(func(s *shelf) { s.ends = append(s.ends, reason) })
}

func (c *cart) OnMessage(ctx grain.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Stopped, *actor.Restarting:
	case string:
		for _, w := range c.watchers {
			switch m {
			case "close":
				w.Close(nil)
			case "fail":
				w.Close(errNegative)
			}
		}
		c.shelf.other <- m
		if ctx.Sender() != nil {
			ctx.Respond("heard " + m)
		}
	}
}

var errNegative = errors.New("count must not be negative")

func (c *cart) Add(ctx grain.Context, r *shoppb.AddRequest) (*shoppb.AddReply, error) {
	switch {
	case r.GetItem() == "panic":
		panic("test panic")
	case r.GetCount() < 0:
		return nil, errNegative
	}
	count := c.items()[r.GetItem()] + r.GetCount()
	change := &shoppb.Change{Revision: int64(len(c.changes) + 1), Item: r.GetItem(), Count: count}
	c.changes = append(c.changes, change)
	c.shelf.note(func(s *shelf) { s.changes[ctx.Identity().Identity] = c.changes })
	watchers := c.watchers[:0]
	for _, w := range c.watchers {
		if w.Send(change) == nil {
			watchers = append(watchers, w)
		}
	}
	c.watchers = watchers
	return &shoppb.AddReply{Count: count}, nil
}

func (c *cart) items() map[string]int64 {
	items := map[string]int64{}
	for _, change := range c.changes {
		items[change.GetItem()] = change.GetCount()
	}
	return items
}

func (c *cart) Items(grain.Context, *shoppb.ItemsRequest) (*shoppb.ItemsReply, error) {
	return &shoppb.ItemsReply{Items: maps.Clone(c.items())}, nil
}

func (c *cart) Watch(_ grain.Context, r *shoppb.WatchRequest, stream *grain.Stream[*shoppb.Change]) error {
	if r.GetAfter() < 0 {
		return errNegative
	}
	for _, change := range c.changes[min(int(r.GetAfter()), len(c.changes)):] {
		if err := stream.Send(change); err != nil {
			return nil //nolint:nilerr // the reader has gone
		}
	}
	c.watchers = append(c.watchers, stream)
	return nil
}

// bell has two methods with the same request type.
type bell struct{}

func (bell) Ring(grain.Context, *emptypb.Empty) (*emptypb.Empty, error) { return &emptypb.Empty{}, nil }
func (bell) Toll(grain.Context, *emptypb.Empty) (*emptypb.Empty, error) { return nil, errNegative }

func within(t testing.TB, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}
