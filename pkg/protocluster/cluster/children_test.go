package cluster_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A printer is a kind whose actor passes each printJob down a line of descendants. The last one runs it.
type printer struct {
	depth    int                     // number of descendants; 0 means 1
	stopping func(ctx actor.Context) // runs in the virtual actor's *Stopping, if not nil
	props    []actor.PropsOption     // for the virtual actor

	mu     sync.Mutex
	events []string // of the identity hall, and of the jobs
}

type printJob func(ctx actor.Context)

func printerID(name string) cluster.Identity {
	return cluster.Identity{Kind: "printer", Identity: name}
}

func hall() cluster.Identity { return printerID("hall") }

func (p *printer) note(event string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.events = append(p.events, event)
}

func (p *printer) noted() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.events)
}

func (p *printer) receive(ctx actor.Context) {
	if ctx.Self().ID != "grain/printer/hall" {
		return
	}

	switch m := ctx.Message().(type) {
	case *actor.Started:
		p.note("started")
		ctx.Spawn(printWorker(p.depth))
	case *actor.Stopping:
		p.note("stopping")
		if p.stopping != nil {
			p.stopping(ctx)
		}
	case *actor.Stopped:
		p.note("stopped")
	case printJob:
		ctx.Send(ctx.Children()[0], m)
	case time.Duration:
		ctx.ReenterAfter(ctx.System().NewFuture(m), func(any, error) {})
	case string:
		p.note(m)
		if ctx.Sender() != nil {
			ctx.Respond(m)
		}
	}
}

func printWorker(depth int) *actor.Props {
	return actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			if depth > 1 {
				ctx.Spawn(printWorker(depth - 1))
			}
		case printJob:
			if depth > 1 {
				ctx.Send(ctx.Children()[0], m)
			} else {
				m(ctx)
			}
		}
	})
}

// job returns a job that takes d, and notes whether it was done or canceled.
func (p *printer) job(d time.Duration) printJob {
	return func(ctx actor.Context) {
		select {
		case <-time.After(d):
			p.note("done")
		case <-ctx.Done():
			p.note("canceled")
		}
	}
}

// run calls f with a cluster of one member, on which hall is active.
func (p *printer) run(t *testing.T, f func(t *testing.T, c *testkit.Cluster, pid *actor.PID), opts ...cluster.KindOption) {
	t.Helper()
	kind := cluster.NewKind("printer", actor.PropsFromFunc(p.receive, p.props...), opts...)
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		pid, err := c.Node(0).Locate(t.Context(), hall())
		require.NoError(t, err)
		f(t, c, pid)
	}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()))
}

// submit passes jobs to the printer at pid on node 0.
func submit(c *testkit.Cluster, pid *actor.PID, jobs ...printJob) {
	for _, job := range jobs {
		c.Node(0).System().Send(pid, job)
	}
	testkit.Advance(time.Millisecond)
}

func times[T any](n int, v T) []T { return slices.Repeat([]T{v}, n) }

// deactivated returns the events of an activation whose children cause the given ones after its *Stopping.
func deactivated(events ...string) []string {
	return slices.Concat([]string{"started", "stopping"}, events, []string{"stopped"})
}

// moveHall adds members until hall has left node 0.
func moveHall(t *testing.T, c *testkit.Cluster, p *printer) {
	t.Helper()
	for range 30 {
		c.Add()
		if testkit.Advance(100 * time.Millisecond); slices.Contains(p.noted(), "stopping") {
			return
		}
	}
	t.Fatal("hall has not moved")
}

func TestChildren_FinishTheirQueues(t *testing.T) {
	poison := func(_ *testing.T, c *testkit.Cluster, _ *printer, pid *actor.PID) { c.Node(0).System().Poison(pid) }
	move := func(t *testing.T, c *testkit.Cluster, p *printer, _ *actor.PID) { moveHall(t, c, p) }
	durable := func() cluster.KindOption { return state.Durable(memory.New(), state.Type[struct{ N int }]{}) }
	for _, row := range []struct {
		name       string
		opts       func() []cluster.KindOption
		deactivate func(t *testing.T, c *testkit.Cluster, p *printer, pid *actor.PID)
	}{
		{name: "poison", deactivate: poison},
		{name: "poison with state", deactivate: poison, opts: func() []cluster.KindOption { return []cluster.KindOption{durable()} }},
		{name: "strict move", deactivate: move},
		{name: "eventual move", deactivate: move, opts: func() []cluster.KindOption { return []cluster.KindOption{cluster.Eventual()} }},
		{name: "leave", deactivate: func(_ *testing.T, c *testkit.Cluster, _ *printer, _ *actor.PID) { c.Leave(0) }},
	} {
		for _, depth := range []int{1, 3} {
			t.Run(fmt.Sprint(row.name, ", depth ", depth), func(t *testing.T) {
				var opts []cluster.KindOption
				if row.opts != nil {
					opts = row.opts()
				}

				p := &printer{depth: depth}
				p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
					submit(c, pid, slices.Concat(times(1, p.job(5*time.Second)), times(9, p.job(100*time.Millisecond)))...)
					row.deactivate(t, c, p, pid)
					testkit.Advance(time.Minute)
					assert.Equal(t, deactivated(times(10, "done")...), p.noted())
				}, opts...)
			})
		}
	}
}

// The jobs need the actor, so it must still be running. Work that never ends doesn't keep it for good.
func TestChildren_KeepTheActorActiveWhileTheyWork_Slow(t *testing.T) {
	for name, option := range map[string]cluster.KindOption{"idle": cluster.WithIdleTimeout(time.Second), "limit": cluster.WithMaxActive(1)} {
		for _, depth := range []int{1, 3} {
			for _, endless := range []bool{false, true} {
				t.Run(fmt.Sprint(name, ", depth ", depth, ", endless ", endless), func(t *testing.T) {
					p := &printer{depth: depth}
					p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
						node := c.Node(0).Cluster
						report := func(ctx actor.Context) {
							_, err := cluster.Request[string](ctx, node, hall(), "report")
							assert.NoError(t, err)
						}
						jobs := slices.Concat(times(4, p.job(20*time.Second)), times(1, printJob(report)))
						want := slices.Concat([]string{"started"}, times(4, "done"), []string{"report", "stopping"})
						if endless {
							jobs, want = append(jobs, p.job(1000*time.Hour)), append(want, "canceled")
						}
						submit(c, pid, jobs...)
						for range 400 {
							require.NoError(t, cluster.Send(t.Context(), node, printerID("attic"), "wake"))
							testkit.Advance(time.Second)
						}
						assert.Equal(t, append(want, "stopped"), p.noted())
					}, option)
				})
			}
		}
	}
}

func TestChildren_KeepTheActorActiveForAContinuation(t *testing.T) {
	p := &printer{depth: 1}
	p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
		submit(c, pid, printJob(func(ctx actor.Context) {
			ctx.ReenterAfter(ctx.System().NewFuture(time.Minute), func(any, error) {
				_, err := cluster.Request[string](ctx, c.Node(0).Cluster, hall(), "report")
				assert.NoError(t, err)
			})
		}))
		testkit.Advance(2 * time.Minute)
		assert.Equal(t, []string{"started", "report", "stopping", "stopped"}, p.noted())
	}, cluster.WithIdleTimeout(time.Second))
}

func TestChildren_ThatPollDoNotKeepTheActorForGood(t *testing.T) {
	p := &printer{depth: 1}
	p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
		var poll printJob
		poll = func(ctx actor.Context) {
			_, _ = ctx.System().NewFuture(5 * time.Second).Wait(ctx) // times out
			ctx.Send(ctx.Self(), poll)
		}
		submit(c, pid, poll)
		testkit.Advance(6 * time.Minute)
		assert.Equal(t, []string{"started", "stopping", "stopped"}, p.noted())
	}, cluster.WithIdleTimeout(time.Second))
}

// The next activation starts only after the children of the previous one have stopped, on any member.
func TestChildren_DelayTheNextActivation(t *testing.T) {
	for _, moves := range []bool{false, true} {
		t.Run(fmt.Sprint("moves: ", moves), func(t *testing.T) {
			p := &printer{depth: 2}
			p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
				submit(c, pid, p.job(5*time.Second), p.job(time.Second))
				if moves {
					moveHall(t, c, p)
				} else {
					c.Node(0).System().Poison(pid)
				}

				_, err := cluster.Request[string](within(t, time.Minute), c.Node(0).Cluster, hall(), "next")
				require.NoError(t, err)
				assert.Equal(t, append(deactivated("done", "done"), "started", "next"), p.noted())
			})
		})
	}
}

func TestChildren_TimeLimits(t *testing.T) {
	const forever = 1000 * time.Hour
	poison := func(_ *testing.T, c *testkit.Cluster, _ *printer, pid *actor.PID) { c.Node(0).System().Poison(pid) }
	for _, row := range []struct {
		name       string
		props      []actor.PropsOption
		depth      int
		jobs       []time.Duration
		deactivate func(t *testing.T, c *testkit.Cluster, p *printer, pid *actor.PID)
		takes      time.Duration // to within two seconds
		want       []string
	}{
		{name: "a long queue", depth: 2, jobs: times(5, 29*time.Second), deactivate: poison,
			takes: 145 * time.Second, want: deactivated(times(5, "done")...)},
		{name: "a stuck child", jobs: times(2, forever), deactivate: poison, takes: 30 * time.Second, want: deactivated("canceled")},
		{name: "a stuck grandchild", depth: 2, jobs: []time.Duration{20 * time.Second, forever}, deactivate: poison,
			takes: 50 * time.Second, want: deactivated("done", "canceled")},
		{name: "a listener", jobs: times(1, forever), deactivate: poison, takes: 3 * time.Second, want: deactivated("canceled")},
		{name: "a listening grandchild", depth: 3, jobs: times(1, forever), deactivate: poison,
			takes: 3 * time.Second, want: deactivated("canceled")},
		{name: "a listener in a move", jobs: times(1, forever), takes: 3 * time.Second, want: deactivated("canceled"),
			deactivate: func(t *testing.T, c *testkit.Cluster, p *printer, _ *actor.PID) { moveHall(t, c, p) }},
		{name: "a short last job", jobs: times(1, 2*time.Second), deactivate: poison, takes: 2 * time.Second, want: deactivated("done")},
		{name: "a long job with another in its batch", jobs: []time.Duration{time.Second, 9 * time.Second, 9 * time.Second},
			takes: 17 * time.Second, want: []string{"started", "done", "stopping", "done", "done", "stopped"},
			deactivate: func(_ *testing.T, c *testkit.Cluster, _ *printer, pid *actor.PID) {
				testkit.Advance(2 * time.Second)
				c.Node(0).System().Poison(pid)
			}},
		{name: "WithPoisonedChildren", props: []actor.PropsOption{actor.WithPoisonedChildren()}, jobs: times(1, 5*time.Minute),
			deactivate: poison, takes: 5 * time.Minute, want: []string{"started", "done", "stopping", "stopped"}},
		{name: "WithPoisonedChildren and a grandchild", props: []actor.PropsOption{actor.WithPoisonedChildren()}, depth: 2,
			jobs: times(2, 5*time.Second), deactivate: poison,
			takes: 10 * time.Second, want: []string{"started", "done", "done", "stopping", "stopped"}},
		{name: "a move", depth: 2, jobs: times(2, 25*time.Second), takes: 10 * time.Second, want: deactivated("canceled"),
			deactivate: func(t *testing.T, c *testkit.Cluster, p *printer, _ *actor.PID) { moveHall(t, c, p) }},
		{name: "a move after a PoisonPill", jobs: times(2, 3*time.Second), takes: 5 * time.Second, want: deactivated("done", "done"),
			deactivate: func(_ *testing.T, c *testkit.Cluster, _ *printer, pid *actor.PID) {
				c.Node(0).System().Poison(pid)
				c.Node(0).System().Internal(hooks.Key{}).Finish(pid)
			}},
		{name: "Stop after a PoisonPill", depth: 2, jobs: times(2, 25*time.Second), want: deactivated("canceled"),
			deactivate: func(_ *testing.T, c *testkit.Cluster, _ *printer, pid *actor.PID) {
				c.Node(0).System().Poison(pid)
				testkit.Advance(time.Second)
				c.Node(0).System().Stop(pid)
			}},
		{name: "a crash after a PoisonPill", depth: 2, jobs: times(2, 25*time.Second), want: deactivated("canceled"),
			deactivate: func(_ *testing.T, c *testkit.Cluster, _ *printer, pid *actor.PID) {
				c.Node(0).System().Poison(pid)
				testkit.Advance(time.Second)
				c.Kill(0)
			}},
		{name: "Stop", depth: 2, jobs: times(2, time.Second), want: deactivated("canceled"),
			deactivate: func(_ *testing.T, c *testkit.Cluster, _ *printer, pid *actor.PID) { c.Node(0).System().Stop(pid) }},
	} {
		t.Run(row.name, func(t *testing.T) {
			p := &printer{depth: row.depth, props: row.props}
			p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
				for _, d := range row.jobs {
					submit(c, pid, p.job(d))
				}
				row.deactivate(t, c, p, pid)

				if row.takes > 0 {
					testkit.Advance(row.takes - time.Second)
					assert.NotContains(t, p.noted(), "stopped")
				}
				testkit.Advance(3 * time.Second)
				assert.Equal(t, row.want, p.noted())
			})
		})
	}
}

// Listeners at several depths share one wait, and the descendants of a listener still finish their queues.
func TestChildren_ThatListen(t *testing.T) {
	p := new(printer)
	p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
		submit(c, pid, func(ctx actor.Context) {
			ctx.Send(ctx.Spawn(printWorker(1)), p.job(time.Hour))
			worker := ctx.Spawn(printWorker(1))
			ctx.Send(worker, p.job(2*time.Second))
			ctx.Send(worker, p.job(2*time.Second))
			<-ctx.Done()
		})
		c.Node(0).System().Poison(pid)

		_, err := cluster.Request[string](t.Context(), c.Node(0).Cluster, hall(), "next")
		require.NoError(t, err)
		assert.Equal(t, append(deactivated("done", "canceled", "done"), "started", "next"), p.noted())
	})
}

func TestChildren_WithAStashAreNotListening(t *testing.T) {
	p := new(printer)
	connected := false
	job := printJob(func(ctx actor.Context) {
		if !connected {
			ctx.Stash()
			return
		}
		p.note("printed")
	})
	connect := printJob(func(ctx actor.Context) {
		p.job(5 * time.Second)(ctx)
		connected = ctx.Err() == nil
		ctx.UnstashAll()
	})

	p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
		submit(c, pid, job, job, connect)
		c.Node(0).System().Poison(pid)
		testkit.Advance(time.Minute)
		assert.Equal(t, deactivated("done", "printed", "printed"), p.noted())
	})
}

func TestChildren_HandleWhatTheyUnstash(t *testing.T) {
	for _, row := range []struct {
		name   string
		awaits time.Duration                       // how long each job waits for its continuation
		before func(ctx actor.Context, number int) // runs when a job begins, if not nil
		want   int                                 // finished jobs
	}{
		{name: "short jobs", awaits: time.Second, want: 5},
		{name: "each job has its own time", awaits: 29 * time.Second, want: 5},
		{name: "a stuck job", awaits: time.Hour},
		{name: "a job panics", awaits: time.Second, want: 4, before: func(_ actor.Context, number int) {
			if number == 3 {
				panic("paper jam")
			}
		}},
		{name: "a job is repeated forever", awaits: 7 * time.Second, want: 4, before: func(ctx actor.Context, _ int) { ctx.Stash() }},
	} {
		t.Run(row.name, func(t *testing.T) {
			p := new(printer)
			busy, begun := false, 0
			job := printJob(func(ctx actor.Context) {
				if busy {
					ctx.Stash()
					return
				}
				begun++
				if row.before != nil {
					row.before(ctx, begun)
				}
				busy = true
				ctx.ReenterAfter(ctx.System().NewFuture(row.awaits), func(any, error) {
					busy = false
					p.note("done")
					ctx.UnstashAll()
				})
			})

			p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
				submit(c, pid, times(5, job)...)
				c.Node(0).System().Poison(pid)
				testkit.Advance(150 * time.Second)
				assert.Equal(t, deactivated(times(row.want, "done")...), p.noted())
			})
		})
	}
}

// Leave ends within its deadline, although the children need longer. The messages for the next activation have no other host.
func TestChildren_DeadlineOfLeave(t *testing.T) {
	p := new(printer)
	p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
		submit(c, pid, times(10, p.job(25*time.Second))...)
		c.Node(0).System().Poison(pid)
		for range 2000 {
			c.Node(0).System().Send(pid, "late")
		}

		err := c.Node(0).Leave(within(t, 20*time.Second))
		require.ErrorContains(t, err, "lost 2000 one-way messages")
		require.NotErrorIs(t, err, context.DeadlineExceeded)
		assert.Equal(t, deactivated("canceled"), p.noted())
	})
}

// A child that restarts forever handles no messages, so it must not keep its identity from being activated again.
func TestChildren_CannotRestartForever(t *testing.T) {
	p := &printer{props: []actor.PropsOption{actor.WithSupervisor(actor.Strategy{MaxRestarts: -1, Backoff: time.Second})}}
	p.stopping = func(ctx actor.Context) {
		ctx.Spawn(actor.PropsFromProducer(func() actor.Actor { panic("no paper") }))
	}
	p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
		c.Node(0).System().Poison(pid)
		testkit.Advance(32 * time.Second)
		assert.Equal(t, deactivated(), p.noted())
	})
}

func TestChildren_AreSupervisedWhileTheyFinish(t *testing.T) {
	for directive, want := range map[actor.Directive][]string{
		actor.DirectiveRestart:  deactivated("done", "done"),
		actor.DirectiveResume:   deactivated("done", "done"),
		actor.DirectiveStop:     deactivated("done"),
		actor.DirectiveEscalate: deactivated("done"),
	} {
		t.Run(fmt.Sprint("directive ", directive), func(t *testing.T) {
			strategy := actor.Strategy{Decide: func(error) actor.Directive { return directive }}
			p := &printer{props: []actor.PropsOption{actor.WithSupervisor(strategy)}}
			p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
				submit(c, pid, p.job(time.Second), func(actor.Context) { panic("paper jam") }, p.job(time.Second))
				c.Node(0).System().Poison(pid)
				testkit.Advance(3 * time.Second)
				assert.Equal(t, want, p.noted())
			})
		})
	}
}

func TestChildren_InStopping(t *testing.T) {
	for _, row := range []struct {
		name     string
		stopping func(p *printer, ctx actor.Context)
		want     []string
	}{
		{"more work", func(p *printer, ctx actor.Context) { ctx.Send(ctx.Children()[0], p.job(time.Second)) },
			deactivated("done", "done", "done")},
		{"a new child", func(p *printer, ctx actor.Context) { ctx.Send(ctx.Spawn(printWorker(2)), p.job(3*time.Second)) },
			deactivated("done", "done", "done")},
		{"a request", func(p *printer, ctx actor.Context) {
			reply, err := ctx.System().Ask(ctx, ctx.Children()[0], printJob(func(ctx actor.Context) { ctx.Respond("total") }))
			p.note(fmt.Sprint(reply, " ", err))
		}, deactivated("done", "done", "total <nil>")},
		{"Stop", func(_ *printer, ctx actor.Context) { ctx.Stop(ctx.Children()[0]) }, deactivated("canceled")},
	} {
		t.Run(row.name, func(t *testing.T) {
			p := new(printer)
			p.stopping = func(ctx actor.Context) { row.stopping(p, ctx) }
			p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
				submit(c, pid, times(2, p.job(time.Second))...)
				c.Node(0).System().Poison(pid)
				testkit.Advance(5 * time.Second)
				assert.Equal(t, row.want, p.noted())
			})
		})
	}
}

// A descendant's request fails at once, because the next activation waits for that descendant. Its one-way message reaches the
// next activation.
func TestChildren_CallTheirParent(t *testing.T) {
	type call func(ctx actor.Context, c *cluster.Cluster, parent *actor.PID) error
	for _, row := range []struct {
		name   string
		call   call
		oneWay bool
	}{
		{name: "Ask", call: func(ctx actor.Context, _ *cluster.Cluster, parent *actor.PID) error {
			_, err := ctx.System().Ask(ctx, parent, "report")
			return err
		}},
		{name: "RequestFuture", call: func(ctx actor.Context, _ *cluster.Cluster, parent *actor.PID) error {
			_, err := ctx.RequestFuture(parent, "report", 0).Result()
			return err
		}},
		{name: "cluster.Request", call: func(ctx actor.Context, c *cluster.Cluster, _ *actor.PID) error {
			_, err := cluster.Request[string](ctx, c, hall(), "report")
			return err
		}},
		{name: "Send", oneWay: true, call: func(ctx actor.Context, _ *cluster.Cluster, parent *actor.PID) error {
			ctx.Send(parent, "report")
			return nil
		}},
		{name: "cluster.Send", oneWay: true, call: func(ctx actor.Context, c *cluster.Cluster, _ *actor.PID) error {
			return cluster.Send(ctx, c, hall(), "report")
		}},
	} {
		for _, how := range []string{"poison", "move", "continuation", "WithPoisonedChildren"} {
			t.Run(row.name+", "+how, func(t *testing.T) {
				p := &printer{depth: 2}
				if how == "WithPoisonedChildren" {
					p.props = append(p.props, actor.WithPoisonedChildren())
				}

				p.run(t, func(t *testing.T, c *testkit.Cluster, pid *actor.PID) {
					node, result := c.Node(0).Cluster, make(chan error, 1)
					submit(c, pid, p.job(5*time.Second), func(ctx actor.Context) {
						began := time.Now()
						result <- row.call(ctx, node, pid)
						assert.Zero(t, time.Since(began), "the call has waited")
					})
					if how == "continuation" { // the call arrives before *Stopping
						node.System().Send(pid, 10*time.Second)
					}
					if how == "move" {
						moveHall(t, c, p)
					} else {
						node.System().Poison(pid)
					}

					testkit.Advance(time.Minute)
					require.Len(t, result, 1, "the call has not returned")
					err := <-result
					if row.oneWay {
						require.NoError(t, err)
						assert.Equal(t, []string{"stopped", "started", "report"}, p.noted()[3:])
					} else {
						require.ErrorIs(t, err, actor.ErrStopped)
						assert.Equal(t, []string{"stopped"}, p.noted()[3:])
					}
				})
			})
		}
	}
}

// A request that the actor has forwarded to a child gets its reply.
func TestChildren_AnswerForwardedRequests(t *testing.T) {
	worker := actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(string); ok {
			<-time.After(time.Second)
			ctx.Respond(m)
		}
	})
	kind := cluster.NewKind("printer", actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			ctx.Spawn(worker)
		case string:
			ctx.Forward(ctx.Children()[0])
		}
	}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		system := c.Node(0).System()
		pid, err := c.Node(0).Locate(t.Context(), hall())
		require.NoError(t, err)
		replies := []*actor.Future{system.RequestFuture(pid, "a", time.Minute), system.RequestFuture(pid, "b", time.Minute)}

		system.Poison(pid)
		for _, reply := range replies {
			_, err := reply.Result()
			assert.NoError(t, err)
		}
	}, testkit.WithKinds(kind))
}
