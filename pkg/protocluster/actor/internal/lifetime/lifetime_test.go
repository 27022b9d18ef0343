package lifetime_test

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor/internal/lifetime"
)

var never time.Time

func causeOf(l *lifetime.Lifetime, number uint64) error {
	return context.Cause(l.Context(number, never))
}

func TestLifetime_StopIsPermanent(t *testing.T) {
	for name, end := range map[string]func(*lifetime.Lifetime){"Stop": (*lifetime.Lifetime).Stop, "Kill": (*lifetime.Lifetime).Kill} {
		for _, asked := range []bool{true, false} { // whether a context was created beforehand
			var l lifetime.Lifetime
			first := l.NextMessage()
			if asked {
				ctx := l.Context(first, never)
				defer func() {
					if ctx.Err() == nil {
						t.Errorf("a context made before %s is not done", name)
					}
				}()
			}
			end(&l)
			l.Suspend()
			second := l.NextMessage()
			for _, number := range []uint64{first, second} {
				if err := causeOf(&l, number); !errors.Is(err, context.Canceled) || errors.Is(err, lifetime.ErrSuspended) {
					t.Errorf("cause of number %d after %s = %v, want %v", number, name, err, context.Canceled)
				}
			}
			if got, want := l.Killed(), name == "Kill"; got != want {
				t.Errorf("Killed after %s = %v, want %v", name, got, want)
			}
		}
	}
}

func TestLifetime_SuspendCancelsEarlierContexts(t *testing.T) {
	for _, asked := range []bool{true, false} {
		var l lifetime.Lifetime
		first := l.NextMessage()
		second := l.NextMessage()
		var before context.Context
		if asked {
			before = l.Context(first, never)
		}
		l.Suspend()
		l.Suspend()
		if asked && !errors.Is(context.Cause(before), lifetime.ErrSuspended) {
			t.Errorf("cause = %v, want %v", context.Cause(before), lifetime.ErrSuspended)
		}
		check := func(when string) {
			t.Helper()
			for _, number := range []uint64{first, second} {
				if err := causeOf(&l, number); !errors.Is(err, lifetime.ErrSuspended) || !errors.Is(err, context.Canceled) {
					t.Errorf("created earlier = %v, %s: cause for message %d = %v, want %v", asked, when, number, err, lifetime.ErrSuspended)
				}
			}
		}
		check("suspended")
		third := l.NextMessage()
		check("afterwards")
		ctx := l.Context(third, never)
		if ctx.Err() != nil {
			t.Errorf("created earlier = %v: Err for a later message = %v, want nil", asked, ctx.Err())
		}
		check("after new contexts were created")
		if l.Context(l.NextMessage(), never) != ctx {
			t.Error("got a new context, want the same one until the next Suspend")
		}
		l.Stop()
		if ctx.Err() == nil {
			t.Error("Stop did not cancel the new context")
		}
	}
}

func TestLifetime_Deadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l lifetime.Lifetime
		number := l.NextMessage()
		soon := time.Now().Add(time.Second)
		ctx := l.Context(number, soon)
		if got, _ := ctx.Deadline(); !got.Equal(soon) || l.Context(number, soon) != ctx {
			t.Errorf("Deadline = %v, want %v and a shared context", got, soon)
		}
		later := l.Context(number, soon.Add(time.Second))
		<-ctx.Done()
		if !errors.Is(ctx.Err(), context.DeadlineExceeded) || later.Err() != nil {
			t.Errorf("Err at the deadline = %v; for a later deadline, %v", ctx.Err(), later.Err())
		}
		l.Suspend()
		if err := context.Cause(later); !errors.Is(err, lifetime.ErrSuspended) {
			t.Errorf("cause = %v, want %v", err, lifetime.ErrSuspended)
		}
	})
}

// context.Cause works through Value, even if no context has been created yet.
func TestLifetime_Value(t *testing.T) {
	var l lifetime.Lifetime
	first := l.NextMessage()
	if got := l.Value(first, never, "key"); got != nil {
		t.Errorf("Value = %v, want nil", got)
	}
	l.Suspend()
	if err := context.Cause(asContext{&l, first}); !errors.Is(err, lifetime.ErrSuspended) {
		t.Errorf("cause = %v, want %v", err, lifetime.ErrSuspended)
	}
	second := l.NextMessage()
	if err := context.Cause(asContext{&l, second}); err != nil {
		t.Errorf("cause = %v, want nil", err)
	}
	child, cancel := context.WithCancel(asContext{&l, second})
	defer cancel()
	l.Suspend()
	if err := context.Cause(child); !errors.Is(err, lifetime.ErrSuspended) {
		t.Errorf("cause of a child = %v, want %v", err, lifetime.ErrSuspended)
	}
}

// asContext implements context.Context in the same way as actor.Context.
type asContext struct {
	life   *lifetime.Lifetime
	number uint64
}

func (c asContext) ctx() context.Context        { return c.life.Context(c.number, never) }
func (c asContext) Deadline() (time.Time, bool) { return never, false }
func (c asContext) Done() <-chan struct{}       { return c.ctx().Done() }
func (c asContext) Err() error                  { return c.ctx().Err() }
func (c asContext) Value(key any) any           { return c.life.Value(c.number, never, key) }

func TestLifetime_UnusedAllocatesNothing(t *testing.T) {
	var l lifetime.Lifetime
	allocs := testing.AllocsPerRun(100, func() {
		l.NextMessage()
		l.Suspend()
		l.Value(l.NextMessage(), never, "key")
	})
	if allocs != 0 {
		t.Errorf("%v allocations, want 0", allocs)
	}
}

// Under concurrent use, Suspend cancels the contexts of earlier messages, later ones stay
// valid until the next Suspend, and all are canceled in the end.
func TestLifetime_Races(t *testing.T) {
	for range 200 {
		var l lifetime.Lifetime
		var all sync.WaitGroup
		var mu sync.Mutex
		var made []context.Context
		numbers := make(chan uint64, 1000)
		ask := func(number uint64) context.Context {
			ctx := l.Context(number, never)
			mu.Lock()
			defer mu.Unlock()
			made = append(made, ctx)
			return ctx
		}
		for range 3 {
			all.Go(func() {
				for number := range numbers {
					ask(number)
					runtime.Gosched()
				}
			})
		}
		suspended := make(chan struct{}, 1)
		all.Go(func() { // the actor
			defer close(numbers)
			for range 100 {
				number := l.NextMessage()
				numbers <- number
				select {
				case suspended <- struct{}{}: // lets the other goroutine suspend
					ctx := ask(number)
					<-ctx.Done()
				default:
				}
			}
			close(suspended)
		})
		all.Go(func() {
			for range suspended {
				l.Suspend()
			}
		})
		all.Wait()
		l.Suspend()
		for i, ctx := range made {
			if ctx.Err() == nil {
				t.Fatalf("context %d of %d was never canceled", i, len(made))
			}
		}
	}
}

// A context with a deadline stays in memory until that deadline, so looking up an
// application's key must not create one.
func TestValue_UnrelatedKeyCreatesNoContext(t *testing.T) {
	type key struct{}
	var l lifetime.Lifetime
	defer l.Stop()
	l.Context(l.NextMessage(), time.Time{})
	deadline := time.Now().Add(time.Hour)
	allocs := testing.AllocsPerRun(100, func() {
		deadline = deadline.Add(time.Second)
		if v := l.Value(l.NextMessage(), deadline, key{}); v != nil {
			t.Errorf("Value = %v, want nil", v)
		}
	})
	if allocs != 0 {
		t.Errorf("Value made %v allocations, want 0", allocs)
	}
}
