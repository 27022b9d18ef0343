package failover_test

import (
	"slices"
	"testing"
	"time"

	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func TestOptional_NoWaitAfterGracefulLeave(t *testing.T) {
	story.Optional(t, excusesLeavers)
	s := story.Begin(t, "The identities of a member that left gracefully are admitted immediately.")
	p := &places{lists: map[cluster.Identity]string{user1: "n1 n2", user2: "n2 n1"}}
	g := gate(s, p.owner)
	g.change(0, view(1, "n1", "n2", "n3"))
	for _, step := range []struct {
		at   time.Duration
		view *cluster.View
		what string
	}{
		{10 * time.Second, view(2, "n1 leaving", "n2", "n3"), "n1 is leaving, and can be asked to stop its actors"},
		{10050 * time.Millisecond, view(3, "n1 down", "n2", "n3"), "n1 was seen leaving and is now down"},
		{10100 * time.Millisecond, view(4, "n2", "n3"), "n1 was seen leaving and is now gone"},
		{10200 * time.Millisecond, view(5, "n2", "n3", "n4"), "n1 was seen leaving and was gone before n4 joined"},
	} {
		g.change(step.at, step.view)
		f := story.Failure{
			Happened: "user/1 moved from n1 to n2: " + step.what + ".",
			Lesson: "A member that leaves gracefully stops its actors before it exits. Waiting for its lease " +
				"would defeat the purpose of a graceful shutdown.",
			Read: "graceful-departures",
		}
		if readsOwnerStatus(s) {
			f.Lesson = "Your gate checks the Status of the member that Owner returns. That is n1 as it was in view 1, where it " +
				"was still up. Only view 2 shows that n1 was leaving."
		}
		g.admits(step.at, user1, f)
	}
	g.change(20*time.Second, view(6, "n1", "n3 leaving"))
	g.opens(20*time.Second+term, user2, story.Failure{
		Misconception: "timeout-is-death", Happened: "n2, the owner of user/2, failed at 20s. The member that is leaving is n3.",
		Lesson: "Check whether the previous owner itself was leaving. The status of other members is irrelevant.", Read: "graceful-departures",
	}, story.Failure{Misconception: "waits-for-ever", Happened: "n2 failed one lease duration ago.", Lesson: "Its lease has expired.", Read: "waiting-for-previous-owners"})
}

func TestOptional_ReplacementOfLeaverCanFail(t *testing.T) {
	story.Optional(t, excusesLeavers)
	s := story.Begin(t, "A graceful departure doesn't excuse a later member at the same address.")
	g := gate(s, (&places{lists: map[cluster.Identity]string{user1: "n1 n1.2 n2"}}).owner)
	g.change(0, view(1, "n1", "n2"))
	g.change(10*time.Second, view(2, "n1 leaving", "n2"))
	g.change(10500*time.Millisecond, view(3, "n1.2", "n2")) // n1.2 has the address of n1
	g.change(11*time.Second, view(4, "n2"))
	if g.admit(11*time.Second, user1) == nil {
		s.Fatal(story.Failure{
			Misconception: "leaving-by-address",
			Happened:      "n1 left gracefully, and restarted at the same address as n1.2. n1.2 owned user/1 and failed at 11s, but Admit accepted user/1 at once.",
			Lesson:        "Only n1 was seen leaving. Check that you recognize a member that has left by its ID.",
			Read:          "graceful-departures",
		})
	}
}

// This continues the run in the README's figure.
func TestOptional_AllRulesTogether(t *testing.T) {
	story.Optional(t, excusesLeavers)
	s := story.Begin(t, "user/1 waits for n1, which failed, but not for n2, which left gracefully.")
	g := gate(s, (&places{lists: map[cluster.Identity]string{user1: "n1 n2 n3", user2: "n3"}}).owner)

	g.change(0, view(1, "n1", "n2", "n3"))
	g.waits(1500*time.Millisecond, user2, 500*time.Millisecond, "new-members")

	g.change(10*time.Second, view(2, "n2", "n3")) // n1 fails
	g.change(10500*time.Millisecond, view(3, "n2 leaving", "n3"))
	g.admits(10600*time.Millisecond, user2, story.Failure{Happened: "n1 never owned user/2.", Read: "waiting-for-previous-owners"})
	g.waits(10600*time.Millisecond, user1, 1400*time.Millisecond, "waiting-for-previous-owners")

	g.change(11*time.Second, view(4, "n3")) // n2 has left gracefully
	g.waits(11500*time.Millisecond, user1, 500*time.Millisecond, "graceful-departures")
	g.admits(12*time.Second, user1, story.Failure{Happened: "n1's lease has expired, and n2 has left gracefully.", Read: "graceful-departures"})
}

// readsOwnerStatus reports whether a gate skips the wait because Owner returns a leaving member, although no view has shown it leaving.
func readsOwnerStatus(s *story.Story) (reads bool) {
	admits := func(status cluster.Status) bool {
		p := &places{lists: map[cluster.Identity]string{user1: "n1 n2"}}
		g := failover.New(func(id cluster.Identity, members []cluster.Member) (cluster.Member, error) {
			m, err := p.owner(id, members)
			m.Status = status
			return m, err
		}, term)
		now := noon().Add(10 * time.Second)
		g.Change(noon(), view(1, "n1", "n2"))
		g.Change(now, view(2, "n2"))
		return g.Admit(now, failover.Lease{Epoch: 2, Until: now.Add(term)}, user1) == nil
	}
	s.Aside("a new gate sees n1 fail, and Admit(user/1) is called", func() { reads = admits(cluster.Leaving) && !admits(cluster.Up) })
	return reads
}

// excusesLeavers reports whether the learner has begun the optional round: a gate doesn't wait for an owner that it has seen leaving.
func excusesLeavers() bool {
	return slices.ContainsFunc([]*cluster.View{view(3, "n2"), view(3, "n1 down", "n2")}, func(last *cluster.View) bool {
		g := failover.New((&places{lists: map[cluster.Identity]string{user1: "n1 n2"}}).owner, term)
		now := noon().Add(10 * time.Second)
		g.Change(noon(), view(1, "n1", "n2"))
		g.Change(now, view(2, "n1 leaving", "n2"))
		g.Change(now, last)
		return g.Admit(now, failover.Lease{Epoch: 3, Until: now.Add(term)}, user1) == nil
	})
}
