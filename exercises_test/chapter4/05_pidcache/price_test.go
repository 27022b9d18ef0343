package pidcache_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	pidcache "github.com/protocluster/workshop/chapters/chapter4/05_pidcache"
	"github.com/protocluster/workshop/exercises_test/internal/price"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// moved is a router for a cluster in which user/1 has moved to member 2. A lookup takes
// longer than the first few backoff delays, so jitter doesn't affect the counts.
type moved struct {
	mu       sync.Mutex
	lookups  int
	together int // lookups that overlapped with another
	looking  int
	stale    int // messages to member 1
}

func (m *moved) Locate(context.Context, cluster.Identity) (*actor.PID, error) {
	m.mu.Lock()
	m.lookups++
	if m.looking++; m.looking > 1 {
		m.together++
	}
	m.mu.Unlock()
	<-time.After(50 * time.Millisecond)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.looking--
	return at(2, "user/1"), nil
}

func (m *moved) Deliver(_ context.Context, pid *actor.PID, _ any) (any, error) {
	<-time.After(time.Millisecond)
	if pid.Equal(at(2, "user/1")) {
		return usualReply, nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stale++
	return nil, errStopped
}

func TestPrice(t *testing.T) {
	price.Tag(t, "user/1 has moved, but the cache still has it on member 1. A hundred callers send to it concurrently. A lookup takes 50ms.",
		func(t *testing.T, s *story.Story, _ *rand.Rand) []price.Cost {
			cache, router := pidcache.New(), new(moved)
			cache.Put(user1, at(1, "user/1"))
			errs := make([]error, 100)
			var callers sync.WaitGroup
			for i := range errs {
				callers.Go(func() { _, errs[i] = pidcache.Request(t.Context(), cache, router, user1, "ping") })
			}
			callers.Wait()
			for _, err := range errs {
				s.Need(err, story.Failure{Happened: "A request to user/1 failed after it moved."})
			}
			lookups := price.Cost{What: "lookups", Is: int64(router.lookups), Least: 1, Why: "One caller has to look up the new PID. The others could read it from the cache."}
			if router.together > 0 {
				lookups.Source = fmt.Sprintf("%d started while another lookup of user/1 was in flight. Concurrent lookups are not coalesced.", router.together)
			}
			return []price.Cost{
				lookups,
				{What: "messages to the stale PID", Is: int64(router.stale), Least: 1, Why: "The cache isn't notified of the move, so one delivery has to fail.",
					Source: "All of them were sent before the first one failed."},
			}
		})
}
