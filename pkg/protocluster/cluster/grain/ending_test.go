package grain_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// occupy keeps the grain in a handler for d, so that its messages queue up. It returns once the handler has begun.
func (p *trip) occupy(d time.Duration) {
	begun := make(chan struct{})
	p.callers.Go(func() {
		p.do(func(*traveler, grain.Context) error {
			close(begun)
			<-time.After(d)
			return nil
		})
	})
	<-begun
}

// The grain has no stay for the call to join, so the move would interrupt its work.
func TestLeave_HoldsBackAQueuedCallOfAnUntriedMethod(t *testing.T) {
	travel(t, 2, (*traveler).await, func(p *trip) {
		p.enqueue(func(ctx grain.Context) error {
			return grain.Post(ctx, travelerOn(ctx.Cluster()), plainMethod, durationpb.New(callTime), state.After(time.Second))
		})
		p.occupy(callTime)
		testkit.Advance(callTime - headStart)
		p.leave()
		assert.Equal(p, finishes, p.outcome().fate)
	})
}

func TestLeave_LastHostRunsAnUntriedMethod(t *testing.T) {
	travel(t, 1, (*traveler).block, func(p *trip) {
		p.stay(5*time.Second, time.Second)
		p.post("Run", 0)
		testkit.Advance(time.Second)
		assert.EqualValues(p, 1, p.runs.Load())
	})
}

func TestStay_BeginsDespiteAQueuedEviction(t *testing.T) {
	travel(t, 1, (*traveler).await, func(p *trip) {
		p.post("Run", 2*callTime)
		p.awaitStart(&p.runs)
		p.occupy(callTime)
		testkit.Advance(time.Millisecond) // makes it the least recently used
		p.evict()
		p.join()
		assert.Equal(p, finishes, p.outcome().fate)
	})
}

func TestStream_OfAStoppingGrainEvictsNoOther(t *testing.T) {
	travel(t, 1, nil, func(p *trip) {
		p.watch()
		p.awaitStart(&p.runs)
		p.evict() // the other two fit, because a connected grain doesn't count toward the limit
		testkit.Advance(headStart)
		p.do(func(_ *traveler, ctx grain.Context) error {
			ctx.Poison(ctx.Self())
			return nil
		})
		testkit.Advance(headStart)
		for _, name := range []string{"bob", "eve"} {
			p.nodes.NodeOf(p.nodes.Node(0), shoppb.CartGrainID(name))
		}
		assert.EqualValues(p, 3, p.nodes.Node(0).Stats().Activations, "each grain should have started once")
	})
}
