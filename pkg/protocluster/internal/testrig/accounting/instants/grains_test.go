package instants_test

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
)

// A typed grain's calls in Await take effect once, and its timer ticks only while it is active, one tick at a time.
func TestGrains(t *testing.T) {
	play(t, allSorts, func(s *scene) workload { return &grains{scene: s} })
}

type grains struct {
	callLog
	ticks atomic.Int32
}

// A worker is a grain with a timer.
type worker struct {
	typed
	*grains

	ticking, ended bool
}

func (w *grains) kinds() []cluster.Kind {
	produce := func() *worker { return &worker{grains: w} }
	return []cluster.Kind{typedKind(w.scene, produce, grain.Handlers[*worker]{"Do": grain.Unary((*worker).do)})}
}

// interval returns the interval of the timers. They tick at the instants of the events that happen on the beat.
func (w *grains) interval() time.Duration {
	if w.event == start || w.event == eviction || w.event == panics {
		return beat
	}
	return 5 * beat
}

func (g *worker) OnStart(ctx grain.Context) error {
	_, err := grain.Every(ctx, g.interval(), g.tick)
	return err
}

func (g *worker) OnStop(grain.Context, error) { g.ended = true }

func (g *worker) tick(ctx grain.Context) error {
	if g.ticking || g.ended {
		g.t.Errorf("%v ticked during a tick (%t) or after OnStop (%t)", ctx.Identity(), g.ticking, g.ended)
	}
	g.ticking = true
	takes := time.Duration(g.ticks.Add(1)%3) * g.interval() // some ticks outlast the interval
	_, err := grain.Await(ctx, sleep(takes), func(int, error) (*number, error) {
		g.ticking = false
		return nil, nil
	})
	return err
}

// sleep returns work that takes d.
func sleep(d time.Duration) func(context.Context) (int, error) {
	return func(ctx context.Context) (int, error) {
		select {
		case <-time.After(d):
			return 0, nil
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}
}

func (g *worker) do(ctx grain.Context, n *number) (*number, error) {
	finish := func(int, error) (*number, error) {
		g.ran(n)
		if g.sort.isDurable() {
			record(ctx, n.GetValue())
		}
		return n, nil
	}

	switch g.call(n).then {
	case "await":
		return grain.Await(ctx, sleep(0), finish)
	case "await a beat":
		return grain.Await(ctx, sleep(beat), finish)
	case "await a view": // or a beat, if none comes
		node := ctx.Cluster()
		epoch := node.View().Epoch
		return grain.Await(ctx, func(ctx context.Context) (int, error) {
			ctx, cancel := context.WithTimeout(ctx, 10*beat)
			defer cancel()
			for view := range node.Views(ctx) {
				if view.Epoch > epoch {
					break
				}
			}
			return 0, nil
		}, finish)
	}
	return finish(0, nil)
}

func (w *grains) burst(t *testing.T, from *cluster.Cluster, random *rand.Rand) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	id := w.anyID(random)
	client := grain.NewClient(from, id.Kind, id.Identity)
	thens := []string{"", "await", "await a beat", "await a view"}

	for range 2 {
		c := &call{id: id, then: thens[random.IntN(len(thens))]}
		c.interruptible = c.then != "" && (w.event == start || w.event == panics) // the actor may stop or restart during the Await
		n := w.add(c)
		reply, err := grain.Call[*number](ctx, client, grain.Method{Name: "Do"}, n)
		w.returned(c, from, err)
		if err == nil {
			assert.Equal(t, n.GetValue(), reply.GetValue(), "the reply")
		}
	}
}

func (w *grains) check(t *testing.T) {
	w.checkOutcomes(t)
	if !w.evicts {
		assert.Positive(t, w.ticks.Load(), "ticks")
	}
}
