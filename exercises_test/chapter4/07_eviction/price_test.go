package eviction_test

import (
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	"github.com/protocluster/workshop/exercises_test/internal/price"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func TestPrice(t *testing.T) {
	const most, messages = 10, 500
	price.Tag(t, "Thirty users receive 500 messages, unevenly distributed. A sweep runs after each message, and the limit is ten actors. "+
		"Without the optional round, the member ends its newest actor instead.",
		func(t *testing.T, s *story.Story, r *rand.Rand) []price.Cost {
			var order []int
			for range messages {
				order = append(order, min(int(r.ExpFloat64()*8), 29))
			}
			var mu sync.Mutex
			active := make(map[cluster.Identity]bool) // guarded by mu
			var p *eviction.Passivator
			p = eviction.New(eviction.Policy{Sweep: sweep, Most: most}, func(id cluster.Identity) {
				mu.Lock()
				delete(active, id)
				mu.Unlock()
				p.Ended(id)
			})
			var running sync.WaitGroup
			running.Go(func() { p.Run(t.Context()) })
			<-time.After(sweep / 2)
			starts := 0
			for _, n := range order {
				mu.Lock()
				lives := active[user(n)]
				active[user(n)] = true
				mu.Unlock()
				if !lives {
					starts++
					s.Need(p.Started(user(n)), story.Failure{Happened: "Started rejected an actor after the previous one had ended."})
				}
				p.Deliver(user(n), "hello")
				p.Handled(user(n), "hello")
				<-time.After(sweep)

				mu.Lock()
				isOverLimit := len(active) > most
				if isOverLimit {
					delete(active, user(n))
				}
				mu.Unlock()
				if isOverLimit {
					p.Ended(user(n))
				}
			}
			return []price.Cost{{
				What: "actors started", Is: int64(starts), Least: int64(optimalStarts(order, most)),
				Why: "An optimal policy would know the future, and evict the actor whose next message is furthest away.",
				Source: "Least recently used is a heuristic. Some of the evicted actors were needed again soon. " +
					"It pays off when the busy users change. Here they don't, so ending the newest actor can cost less.",
			}}
		})
}

// optimalStarts returns the number of starts under the optimal policy, which evicts the actor
// whose next message is furthest away. See Belady, IBM Systems Journal 5(2), 1966.
func optimalStarts(order []int, most int) (starts int) {
	var active []int
	for i, n := range order {
		if !slices.Contains(active, n) {
			starts++
			active = append(active, n)
		}
		next := func(n int) int {
			if at := slices.Index(order[i+1:], n); at >= 0 {
				return at
			}
			return len(order)
		}
		if len(active) > most {
			last := slices.MaxFunc(active, func(a, b int) int { return next(a) - next(b) })
			active = slices.DeleteFunc(active, func(n int) bool { return n == last })
		}
	}
	return starts
}
