package failover_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// These tests look for unlucky timing, in which a call comes between two steps that should be one. The race
// detector can't find that if each step takes the lock.

// largeView returns a view of the given members and 200 others, which Change takes a moment to go through.
func largeView(epoch uint64, members ...string) *cluster.View {
	var others []string
	for i := range 200 {
		others = append(others, fmt.Sprintf("m%03d", i))
	}
	return view(epoch, append(others, members...)...)
}

// slowOwner is the model's placement, except that it takes a while for cart/1.
func slowOwner(id cluster.Identity, members []cluster.Member) (cluster.Member, error) {
	if id == cart1 && strings.Contains(story.LongName(), "?") {
		return cluster.Member{}, errNoOwner
	}
	return preferred(id, members)
}

// slowAdmit returns a function that takes a while, and holds the gate's lock meanwhile if Admit calls Owner with it.
func slowAdmit(g *failover.Gate, now time.Time) func() {
	return func() {
		for epoch := range uint64(5) { // one of them is current
			_ = g.Admit(now, failover.Lease{Epoch: epoch, Until: now.Add(term)}, cart1)
		}
	}
}

// slowChange returns a function that holds the gate's lock for a while, even if Admit never does.
// It installs the members of v again, under the next epoch. A round calls it fewer than a thousand times.
func slowChange(g *failover.Gate, now time.Time, v *cluster.View) func() {
	var calls atomic.Uint64
	return func() { g.Change(now, &cluster.View{Epoch: v.Epoch + calls.Add(1), Members: v.Members}) }
}

func TestRound3_NewerViewWins(t *testing.T) {
	story.AfterExamples(t)
	story.Bubble(t, "Two concurrent calls of Change act as if one came after the other.", func(_ *testing.T, s *story.Story) {
		s.Need(notImplemented(s), story.Failure{Read: "round-3-concurrency"})
		earlier, first, second, third := largeView(0), largeView(1, "n1"), largeView(2000, "n2"), largeView(3000, "n3")

		changeTwice := func(round *story.Round) {
			g := failover.New(preferred, term)
			g.Change(noon().Add(term), earlier)
			g.Change(noon().Add(2*term), first)

			var goneInSecond, goneInThird []cluster.Member
			at := noon().Add(3 * term) // one time for all the calls, so that it doesn't go back in any order
			round.Together(slowChange(g, at, first),
				func() { goneInSecond = g.Change(at, second) },
				func() { goneInThird = g.Change(at, third) },
			)

			got := fmt.Sprintf("[%s] and [%s]", list(&cluster.View{Members: goneInSecond}), list(&cluster.View{Members: goneInThird}))
			f := story.Failure{
				Happened: "n1 was in view 1. Then two goroutines called Change at once, for view 2000 with n2 and view 3000 with n3 in its place.",
				Lesson:   "Check that Change compares the epochs and installs its view in one atomic step, and that only a newer view can make it give up.",
				Read:     "round-3-concurrency",
			}
			if got != "[n1] and [n2]" && got != "[] and [n1]" {
				f.Got, f.Want = "gone: "+got, "gone: [n1] and [n2], or [] and [n1]"
				s.Fatal(f)
			}
			later := at.Add(term)
			if err := g.Admit(later, failover.Lease{Epoch: third.Epoch, Until: later.Add(term)}, user1); err != nil {
				f.Got, f.Want = err, "user/1 is admitted later, with a lease for epoch 3000"
				s.Fatal(f)
			}
		}
		for range 2 { // each Contend jams the lock again, and a jam can miss
			story.Contend(75, changeTwice)
		}
	})
}

func TestRound3_AdmitSeesWholeChange(t *testing.T) {
	story.AfterExamples(t)
	story.Bubble(t, "An identity that is rejected before and after a Change is also rejected during it.", func(_ *testing.T, s *story.Story) {
		s.Need(notImplemented(s), story.Failure{Read: "round-3-concurrency"})
		rows := []struct { // each is a Change, and a call of Admit that overlaps it
			view              *cluster.View
			changeAt, admitAt time.Duration
			epoch             uint64 // of the lease
			happened          string
		}{
			{largeView(1, "n2"), 0, 0, 1, "during the gate's first Change"},
			{largeView(2, "n1", "n2"), time.Second, time.Second, 2, "during a Change, less than one lease duration after the first"},
			{largeView(3, "n2"), 2500 * time.Millisecond, 2500 * time.Millisecond, 3, "during the Change in which its owner failed"},
			{largeView(4, "n2"), 5 * time.Second, 4 * time.Second, 3, "1.5s after its owner failed, during a Change with a later time"},
		}

		story.Contend(40, func(round *story.Round) {
			g := failover.New(slowOwner, term)
			for _, row := range rows {
				now := noon().Add(row.admitAt)
				var jam func()
				if row.view.Epoch == 3 { // the gate then has a view to ask Owner about
					jam = slowAdmit(g, now)
				}

				var changed atomic.Bool
				var admitted bool
				round.Together(jam,
					func() { g.Change(noon().Add(row.changeAt), row.view); changed.Store(true) },
					func() {
						for n := 0; n < 100 && !changed.Load() && !admitted; n++ {
							admitted = g.Admit(now, failover.Lease{Epoch: row.epoch, Until: now.Add(term)}, user1) == nil
						}
					},
				)

				if admitted {
					s.Fatal(story.Failure{
						Happened: "Admit accepted user/1 " + row.happened + ".",
						Lesson:   "Check that Change updates all of the gate's state in one atomic step, and that Admit reads it in one.",
						Read:     "round-3-concurrency",
					})
				}
			}
		})
	})
}
