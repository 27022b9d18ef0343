package actor_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// lease is a Guard that admits until it expires.
type lease struct {
	expired atomic.Bool
	asked   atomic.Int32
}

func (l *lease) Admit(*actor.PID) bool {
	l.asked.Add(1)
	return !l.expired.Load()
}

// expire expires the lease and suspends the actor, as a node would.
func (l *lease) expire(s *actor.System, pid *actor.PID) {
	l.expired.Store(true)
	s.Internal(hooks.Key{}).Suspend(pid)
}

func (l *lease) renew(s *actor.System, pid *actor.PID) {
	l.expired.Store(false)
	s.Internal(hooks.Key{}).Resume(pid)
}

// guarded runs f in a bubble with a puppet named "it" that is guarded by a lease.
func guarded(t *testing.T, f func(t *testing.T, s *actor.System, j *journal, l *lease, pid *actor.PID), opts ...actor.PropsOption) {
	t.Helper()
	bubble(t, func(t *testing.T, s *actor.System) {
		j, l := new(journal), new(lease)
		pid := s.Spawn(j.puppet("it", append([]actor.PropsOption{actor.Internal(hooks.Key{}).WithLeaseCheck(l)}, opts...)...))
		j.take()
		f(t, s, j, l, pid)
	})
}

// recordReply records the result of f.
func (j *journal) recordReply(name string, f *actor.Future) {
	go func() {
		reply, err := f.Result()
		if err != nil {
			reply = err
		}
		j.add("%s got %v", name, reply)
	}()
}

// answer returns a do that responds with v.
func answer(v any) do { return func(ctx actor.Context) { ctx.Respond(v) } }

func TestGuard_BlocksMessages(t *testing.T) {
	guarded(t, func(t *testing.T, s *actor.System, j *journal, l *lease, pid *actor.PID) {
		sends(s, pid, "a", "b")
		j.check(t, "it: a, it: b")
		l.expired.Store(true)
		sends(s, pid, "c", "d")
		asked := l.asked.Load()
		s.Poison(pid)
		j.check(t, "")
		l.expired.Store(false) // without a call to Resume
		s.Send(pid, "e")
		j.check(t, "")
		if n := l.asked.Load() - asked; n > 1 {
			t.Errorf("the guard was consulted %d extra times while the actor was blocked", n-1)
		}
		l.expired.Store(true)
		s.Internal(hooks.Key{}).Resume(pid)
		j.check(t, "")
		l.renew(s, pid)
		j.check(t, "it: c, it: d, it: Stopping, it: Stopped")
	})
}

func TestGuard_AdmitCallCount(t *testing.T) {
	guarded(t, func(t *testing.T, s *actor.System, j *journal, l *lease, pid *actor.PID) {
		if n := l.asked.Load(); n != 0 {
			t.Errorf("the guard was consulted %d times at start, want 0", n)
		}
		steps := []struct {
			name string
			do   func()
			want int32
		}{
			{"a message without a sender", func() { s.Send(pid, "m") }, 1},
			{"a request", func() { s.RequestFuture(pid, answer(1), 0) }, 2},
			{"a request without a reply", func() { s.RequestFuture(pid, "m", time.Minute) }, 1},
			{"a failure and a restart", func() { s.Send(pid, fail("oops")) }, 1},
			{"a watch", func() { s.Send(s.Spawn(j.puppet("other")), do(func(ctx actor.Context) { ctx.Watch(pid) })) }, 0},
			{"a suspension", func() { s.Internal(hooks.Key{}).Suspend(pid) }, 0},
			{"a Resume of an unblocked actor", func() { s.Internal(hooks.Key{}).Resume(pid) }, 0},
			{"a Stop", func() { s.Stop(pid) }, 0},
		}
		for _, step := range steps {
			before := l.asked.Load()
			step.do()
			synctest.Wait()
			if n := l.asked.Load() - before; n != step.want {
				t.Errorf("the guard was consulted %d times for %s, want %d", n, step.name, step.want)
			}
		}
	})
}

func TestGuard_BlocksNotifications(t *testing.T) {
	guarded(t, func(t *testing.T, s *actor.System, j *journal, l *lease, pid *actor.PID) {
		child := spawn(t, s, pid, "child", actor.PropsFromFunc(silent))
		f := s.NewFuture(0)
		s.Send(pid, do(func(ctx actor.Context) {
			ctx.ReenterAfter(f, func(any, error) { j.add("it: continued") })
			ctx.SetReceiveTimeout(time.Second)
		}))
		synctest.Wait()
		l.expire(s, pid)
		advance(10 * time.Second)
		j.check(t, "")
		s.Stop(child)
		synctest.Wait()
		f.Complete(nil)
		j.check(t, "")
		l.renew(s, pid)
		j.check(t, "it: Terminated child, it: continued")
		advance(time.Second)
		j.check(t, "it: ReceiveTimeout")
	})
}

func TestGuard_StopWhileBlocked(t *testing.T) {
	var left []any
	var reason error
	after := actor.WithAfterStop(func(_ *actor.PID, why error, _ bool, undelivered []actor.Envelope) {
		reason = why
		for _, e := range undelivered {
			left = append(left, e.Message)
		}
	})
	guarded(t, func(t *testing.T, s *actor.System, j *journal, l *lease, pid *actor.PID) {
		child := spawn(t, s, pid, "child", j.puppet("child"))
		j.take()
		l.expire(s, pid)
		sends(s, pid, "a", "b")
		s.Stop(child)
		j.check(t, "child: Stopping, child: Stopped")
		s.Stop(pid)
		j.check(t, "it: Stopping, it: Stopped")
		if fmt.Sprint(left) != "[a b]" || reason != nil { // excluding the child's Terminated
			t.Errorf("AfterStop got %v with reason %v, want [a b] with nil", left, reason)
		}
	}, after)
}

func TestGuard_RestartWhileBlocked(t *testing.T) {
	guarded(t, func(t *testing.T, s *actor.System, j *journal, l *lease, pid *actor.PID) {
		s.Send(pid, do(func(actor.Context) {
			l.expired.Store(true)
			panic("oops")
		}))
		s.Send(pid, "a")
		j.check(t, "it: Restarting, it: Started")
		l.renew(s, pid)
		j.check(t, "it: a")
	})
}

func TestGuard_MissingActor(t *testing.T) {
	bubble(t, func(t *testing.T, s *actor.System) {
		j := new(journal)
		pid := spawn(t, s, nil, "it", j.puppet("it"))
		s.Stop(pid)
		j.take()
		again := spawn(t, s, nil, "it", j.puppet("it"))
		for _, who := range []*actor.PID{nil, s.NewFuture(0).PID(), actor.NewPID("", "none"), actor.NewPID("elsewhere:1", "it")} {
			s.Internal(hooks.Key{}).Suspend(who)
			s.Internal(hooks.Key{}).Resume(who)
			s.Internal(hooks.Key{}).Kill(who)
		}
		j.check(t, "it: Started")
		s.Internal(hooks.Key{}).Kill(pid) // like Stop, this reaches the new actor with that name
		j.check(t, "it: Stopped")
		s.Internal(hooks.Key{}).Kill(again)
		j.check(t, "")
	})
}

// countingLease is a lease that counts its decisions.
type countingLease struct {
	lease
	yes, no atomic.Int32
}

func (r *countingLease) Admit(self *actor.PID) bool {
	ok := r.lease.Admit(self)
	if ok {
		r.yes.Add(1)
	} else {
		r.no.Add(1)
	}
	return ok
}

// While the lease expires and renews at random, each message is handled once and only
// when admitted, a running handler's context is canceled on expiry, and each reply
// arrives once.
func TestGuard_LosesNothing(t *testing.T) {
	const callerCount, each = 4, 300
	bubble(t, func(t *testing.T, s *actor.System) {
		var r countingLease
		var handled, replies, wrong atomic.Int32
		pid := s.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			n, ok := ctx.Message().(int)
			if !ok {
				return
			}
			if handled.Add(1) > r.yes.Load() {
				t.Error("a message was handled without being admitted")
			}
			if r.expired.Load() {
				select {
				case <-ctx.Done():
				case <-time.After(100 * time.Nanosecond): // fires only when all goroutines are blocked
					t.Error("the lease expired during a handler, but its context is not done")
				}
			}
			switch n % 4 {
			case 0:
				ctx.Respond(n)
			case 1:
				go ctx.Respond(n)
			case 2:
				ctx.ReenterAfter(ctx.RequestFuture(ctx.Self(), "no reply", time.Microsecond), func(any, error) { ctx.Respond(n) })
			case 3:
				if _, err := ctx.RequestFuture(ctx.Self(), "no reply", time.Millisecond).Wait(ctx); err != nil {
					ctx.Respond(n)
				}
			}
		}, actor.Internal(hooks.Key{}).WithLeaseCheck(&r)))
		var asked, flapping sync.WaitGroup
		for from := range callerCount {
			asked.Go(func() {
				for n := range each {
					want := from*each*4 + n
					switch v, err := s.Ask(t.Context(), pid, want); {
					case err != nil:
						t.Error(err)
					case v != want:
						wrong.Add(1)
					default:
						replies.Add(1)
					}
				}
			})
		}
		done := make(chan struct{})
		flapping.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
				}
				r.expire(s, pid)
				pass(time.Microsecond)
				r.renew(s, pid)
				pass(10 * time.Microsecond)
			}
		})
		asked.Wait()
		close(done)
		flapping.Wait()
		if h, n := handled.Load(), replies.Load(); h != callerCount*each || n != callerCount*each {
			t.Errorf("of %d messages, %d were handled, %d got their reply and %d got the wrong one", callerCount*each, h, n, wrong.Load())
		}
		if r.no.Load() == 0 {
			t.Error("the guard never refused, so the test is vacuous")
		}
	}, actor.WithWorkers(3))
}

func TestGuard_AllocatesNothing(t *testing.T) {
	s := newSystem(t)
	m := &tick{}
	allocs := func(opts ...actor.PropsOption) float64 {
		pid := s.Spawn(actor.PropsFromProducer(func() actor.Actor { return &counter{} }, opts...))
		return testing.AllocsPerRun(1000, func() {
			if _, err := s.Ask(context.Background(), pid, m); err != nil {
				t.Fatal(err)
			}
		})
	}
	if with, without := allocs(actor.Internal(hooks.Key{}).WithLeaseCheck(new(lease))), allocs(); with > without {
		t.Errorf("a request to a guarded actor allocates %v times, want %v", with, without)
	}
}
