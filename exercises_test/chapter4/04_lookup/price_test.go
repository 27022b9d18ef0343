package lookup_test

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	lookup "github.com/protocluster/workshop/chapters/chapter4/04_lookup"
	"github.com/protocluster/workshop/exercises_test/internal/price"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// countingNode is a node that counts its calls to Ask. Each call takes a millisecond.
type countingNode struct {
	*node
	asks *atomic.Int64
}

func (a countingNode) Ask(ctx context.Context, m cluster.Member, id cluster.Identity) (*actor.PID, error) {
	a.asks.Add(1)
	if err := a.world.wait(ctx, time.Millisecond); err != nil {
		return nil, err
	}
	return a.node.Ask(ctx, m, id)
}

func TestPrice(t *testing.T) {
	price.Tag(t, "On each of three members, a hundred callers look up user/1 concurrently. The first member owns it "+
		"and takes 0.1s to start it. Later, they all look it up again.",
		func(t *testing.T, s *story.Story, _ *rand.Rand) []price.Cost {
			w := newWorld(t, s)
			var asks atomic.Int64
			for _, n := range w.nodes {
				n.Locator = lookup.New(countingNode{n, &asks})
			}
			id := cluster.NewClusterIdentity("user", "1")
			all := func() int64 {
				before := asks.Load()
				var callers []*caller
				for _, n := range w.nodes {
					for range 100 {
						callers = append(callers, w.dial(n, id, timeout))
					}
				}
				for _, c := range callers {
					<-c.done
					w.need(c.pid, c.err)
				}
				return asks.Load() - before
			}
			first := price.Cost{
				What: "remote lookups during the start", Is: all(), Least: int64(len(w.nodes) - 1), Why: "Each of the other two members has to ask once.",
			}
			if first.Is > first.Least {
				first.Source = "Callers on the same member sent identical lookups concurrently. Only the owner coalesces them."
			}
			again := price.Cost{What: "remote lookups after the start", Is: all(), Why: "Nothing has changed since the first lookups."}
			if again.Is > 0 {
				again.Source = "Only the owner remembers the PID. The optional exercise PID cache saves these requests."
			}
			owner := w.nodes[0]
			each := testing.AllocsPerRun(1000, func() { _, _ = owner.Locate(t.Context(), id) })
			here := price.Allocated("allocations per local lookup", each, "The PID is already known, so there is no need to prepare a start.")
			return []price.Cost{first, again, here}
		})
}
