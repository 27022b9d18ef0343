package cluster_test

import (
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A fragile is a kind whose starts can be made to fail.
type fragile struct {
	*recorder

	fail     atomic.Pointer[func(ctx actor.Context)] // runs in *Started, unless it is nil
	attempts atomic.Int64
}

func (f *fragile) kind(opts ...cluster.KindOption) cluster.Kind {
	f.recorder = newRecorder()
	return cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, starts := ctx.Message().(*actor.Started); starts {
			f.attempts.Add(1)
			ctx.Send(ctx.Self(), "refresh")
			if fail := f.fail.Load(); fail != nil {
				(*fail)(ctx)
			}
		}
		f.receive(ctx)
	}), append(opts, cluster.WithIdleTimeout(time.Second))...)
}

// breakAfterEviction returns the PID of an evicted activation on the given member, whose further starts run fail.
func (f *fragile) breakAfterEviction(t *testing.T, c *testkit.Cluster, member int, fail func(actor.Context)) *actor.PID {
	t.Helper()
	pid, err := c.Node(0).Locate(t.Context(), on(t, c, member, 1)[0])
	require.NoError(t, err)
	testkit.Advance(3 * time.Second)

	f.note(func(l *recorder) { l.order = nil })
	f.attempts.Store(0)
	f.fail.Store(&fail)
	return actor.NewPID(pid.Address, pid.ID)
}

func (f *fragile) messages() (all []any) {
	f.note(func(l *recorder) { all = l.order })
	return all
}

// failAfter returns a start that fails with err after d.
func failAfter(d time.Duration, err error) func(actor.Context) {
	return func(ctx actor.Context) {
		<-time.After(d)
		ctx.Respond(err)
		ctx.Stop(ctx.Self())
	}
}

// Only the start that succeeds gets the message that it has sent to itself.
func TestBacklog_OutlastsFailedStarts(t *testing.T) {
	for name, fail := range map[string]func(actor.Context){
		"error":      failAfter(0, errGrain),
		"slow error": failAfter(250*time.Millisecond, errGrain),
		"panic":      func(actor.Context) { panic("bug") },
		"hang":       failAfter(90*time.Second, errGrain),
	} {
		t.Run(name, func(t *testing.T) {
			var f fragile
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				pid := f.breakAfterEviction(t, c, 0, fail)
				var want []any
				for i := range 10 {
					c.Node(0).System().Send(pid, i)
					want = append(want, i)
					testkit.Advance(100 * time.Millisecond)
				}
				testkit.Advance(3 * time.Minute)
				assert.Less(t, f.attempts.Load(), int64(30), "starts")

				f.fail.Store(nil)
				testkit.Advance(3 * time.Minute)
				assert.Equal(t, append(want, "refresh"), f.messages())
			}, testkit.WithKinds(f.kind()), testkit.WithClusterLogger(new(logs).logger()))
		})
	}
}

func TestBacklog_EndsItsPause(t *testing.T) {
	for name, event := range map[string]func(t *testing.T, c *testkit.Cluster){
		"for a request": func(t *testing.T, c *testkit.Cluster) { ask(t, c.Node(0), on(t, c, 1, 1)[0], "where") },
		"for a leave":   func(t *testing.T, c *testkit.Cluster) { assert.NoError(t, c.Node(1).Leave(within(t, 3*time.Second))) },
	} {
		t.Run(name, func(t *testing.T) {
			var f fragile
			testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
				c.Node(1).System().Send(f.breakAfterEviction(t, c, 1, failAfter(0, errGrain)), "kept")
				testkit.Advance(70 * time.Second)
				for before := f.attempts.Load(); f.attempts.Load() == before; { // a pause of at least 30 seconds follows
					testkit.Advance(time.Second)
				}

				f.fail.Store(nil)
				event(t, c)
				testkit.Advance(time.Second)
				assert.Equal(t, 1, f.count("kept"))
			}, testkit.WithKinds(f.kind()))
		})
	}
}

func TestBacklog_IsDroppedIfHopeless(t *testing.T) {
	for name, row := range map[string]struct {
		err    error
		leaves bool
	}{
		"a permanent error":     {err: fmt.Errorf("no such tenant (%w)", actor.ErrPermanent)},
		"the last host leaving": {err: errGrain, leaves: true},
	} {
		t.Run(name, func(t *testing.T) {
			var f fragile
			log := new(logs)
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				var letters atomic.Int64
				c.Node(0).System().Events().Subscribe(func(event any) {
					if l, ok := event.(*actor.DeadLetter); ok && l.Message == "doomed" {
						letters.Add(1)
					}
				})
				c.Node(0).System().Send(f.breakAfterEviction(t, c, 0, failAfter(0, row.err)), "doomed")
				testkit.Advance(10 * time.Second)

				if row.leaves {
					assert.Zero(t, letters.Load())
					began := time.Now()
					_ = c.Node(0).Leave(t.Context())
					assert.Less(t, time.Since(began), 2*time.Second)
				}
				assert.EqualValues(t, 1, letters.Load())
				assert.Len(t, log.lines("WARN", "dropped one-way messages"), 1)
			}, testkit.WithKinds(f.kind()), testkit.WithClusterLogger(log.logger()))
		})
	}
}

// Each start has a mailbox, whose messages join the buffered ones when it fails.
func TestBacklog_DoesNotGrowWithEachFailedStart(t *testing.T) {
	const size, fit = 1000, 20
	var f fragile
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		pid := f.breakAfterEviction(t, c, 0, failAfter(time.Second, errGrain))
		message, accepted := strings.Repeat("x", size), 0
		for range 200 {
			if c.Node(0).System().TrySend(pid, message) == nil {
				accepted++
			}
			testkit.Advance(50 * time.Millisecond)
		}
		assert.Equal(t, fit, accepted)

		f.fail.Store(nil)
		testkit.Advance(time.Minute)
		assert.Equal(t, accepted, f.count(message))
	}, testkit.WithKinds(f.kind(cluster.WithMaxQueuedBytes(fit*size))))
}

func TestBacklog_IsKeptBeyondTheMailboxLimit(t *testing.T) {
	var f fragile
	limited := func(k *cluster.Kind) { k.Props = k.Props.With(actor.WithMailboxLimit(20)) }
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		pid := f.breakAfterEviction(t, c, 0, failAfter(time.Second, errGrain))
		accepted := 0
		for range 100 {
			if c.Node(0).System().TrySend(pid, "work") == nil {
				accepted++
			}
			testkit.Advance(30 * time.Millisecond)
		}
		assert.Greater(t, accepted, 20, "each start has a mailbox of its own")

		f.fail.Store(nil)
		testkit.Advance(time.Minute)
		assert.Equal(t, accepted, f.count("work"))
	}, testkit.WithKinds(f.kind(limited)))
}

// The test counts allocated bytes, which don't depend on the machine's load.
func TestBacklog_IsNotCopiedAtEachStop(t *testing.T) {
	allocated := func(n int) (each uint64) {
		var begin chan struct{}
		var next atomic.Int64
		kind := cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
			if i, ok := ctx.Message().(int64); ok {
				<-begin
				if next.CompareAndSwap(i, i+1) && i%100 == 99 {
					ctx.Stop(ctx.Self())
				}
			}
		}))
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			begin = make(chan struct{})
			for i := range int64(n) {
				require.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, user("ada"), i))
			}

			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			close(begin)
			testkit.Advance(time.Second)
			runtime.ReadMemStats(&after)
			each = (after.TotalAlloc - before.TotalAlloc) / uint64(n)
			assert.EqualValues(t, n, next.Load(), "messages that were handled in order")
		}, testkit.WithKinds(kind), testkit.WithSharedMessages())
		return each
	}
	assert.Less(t, allocated(10_000), 3*allocated(1000), "bytes for each message")
}
