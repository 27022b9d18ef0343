package failover_test

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// liveBytes returns the size of the reachable objects on the heap.
func liveBytes() int64 {
	runtime.GC()
	runtime.GC() // a sync.Pool keeps its contents for one collection
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestGate_MemoryIsBounded(t *testing.T) {
	s := story.Begin(t, "A gate's memory does not grow with the number of views that it has seen.")
	s.Need(notImplemented(), story.Failure{Read: "waiting-for-previous-owners"})
	// The allowance is far above the runtime's own variation, and below one pointer for each view.
	const batch, views, allowance = 2000, 40_000, 256 << 10
	g := failover.New(func(_ cluster.Identity, members []cluster.Member) (cluster.Member, error) { return members[1], nil }, term)
	before := liveBytes()
	for n := 1; n <= views; n++ {
		now, epoch := noon().Add(time.Duration(n)*time.Minute), uint64(n)
		g.Change(now, churn(epoch))
		_ = g.Admit(now, failover.Lease{Epoch: epoch, Until: now.Add(term)}, user1)
		if n%batch == 0 && liveBytes()-before > allowance {
			s.Fatal(story.Failure{
				Misconception: "remembers-every-departure",
				Happened:      "The view changed once a minute, thousands of times. Each time, one member failed and one left gracefully.",
				Got:           fmt.Sprintf("more than %d KiB still in use", allowance>>10), Want: "only what the last few views need",
				Lesson: "Nothing about a replaced view or a departed member matters after one lease duration. For each map, slice " +
					"and list in the gate, check what removes its entries.",
				Read: "waiting-for-previous-owners",
			})
		}
	}
	runtime.KeepAlive(g)
}

// churn returns a view in which one member of the previous epoch has failed, one has left and one is leaving.
func churn(epoch uint64) *cluster.View {
	return view(epoch, "n1", fmt.Sprintf("x%07d", epoch), fmt.Sprintf("y%07d leaving", epoch), fmt.Sprintf("y%07d", epoch+1))
}
