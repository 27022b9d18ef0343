package failover_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func TestChange_DoesNotModifyView(t *testing.T) {
	s := story.Begin(t, "Change does not modify the view, which is shared.")
	g := gate(s, (&places{lists: map[cluster.Identity]string{user1: "n3"}}).owner)
	for i, v := range []*cluster.View{view(1, "n1 down", "n2", "n3"), view(2, "n2 down", "n3 leaving", "n4"), view(3, "n4", "n5 joining")} {
		before := fmt.Sprint(v.Members)
		g.change(time.Duration(i)*term, v)
		s.Need(notImplemented(), story.Failure{Read: "reporting-departed-members"})
		_ = g.admit(time.Duration(i+1)*term, user1)
		if after := fmt.Sprint(v.Members); after != before {
			s.Fatal(story.Failure{
				Misconception: "edits-the-view",
				Happened:      fmt.Sprintf("The gate modified the members of the view for epoch %d.", v.Epoch),
				Got:           after, Want: before,
				Lesson: "Views are immutable. All goroutines on the member share the same view and read it without a lock.",
				Read:   "reporting-departed-members",
			})
		}
	}
}

var blockedByOwner = story.Failure{
	Happened: "Change was called while Admit was inside Owner.", Lesson: "A call of Owner must not hold up Change.", Read: "concurrency",
}

func TestAdmit_WaitsWhileViewsExpire(t *testing.T) {
	story.Bubble(t, "A Change in the middle of Admit does not hide a failed owner.", func(t *testing.T, s *story.Story) {
		s.Need(notImplemented(), story.Failure{Read: "concurrency"})
		for call := range int32(3) { // one for each replaced view
			changeDuringOwner(t, s, call+1)
		}
	})
}

// changeDuringOwner makes the oldest view expire while Admit is inside its nth call of Owner.
func changeDuringOwner(t *testing.T, s *story.Story, n int32) {
	t.Helper()
	var callsLeft atomic.Int32
	changed := make(chan struct{})
	g := gate(s, func(id cluster.Identity, members []cluster.Member) (cluster.Member, error) {
		if callsLeft.Add(-1) == 0 {
			s.Note("", "Admit is inside Owner")
			select {
			case <-changed:
			case <-t.Context().Done():
			}
		}
		return (&places{lists: map[cluster.Identity]string{user1: "n1 n3"}}).owner(id, members)
	})
	g.change(0, view(1, "n2", "n3"))
	g.change(10*time.Second, view(2, "n1", "n2", "n3"))
	g.change(11*time.Second, view(3, "n2", "n3"))
	g.change(11500*time.Millisecond, view(4, "n2", "n3", "n4"))
	const now = 11900 * time.Millisecond
	f := story.Failure{
		Happened: "n1 owned user/1 until it failed at 11s.", Got: "admitted at 11.9s", Want: "not before 13s",
		Lesson: "Admit must wait for the lease of every failed owner.", Read: "waiting-for-previous-owners",
	}
	if g.admit(now, user1) == nil {
		s.Fatal(f)
	}

	callsLeft.Store(n)
	result := make(chan error, 1)
	go func() { result <- g.admit(now, user1) }()
	s.Settle(blockedByOwner)
	callsLeft.Store(0)
	go g.change(10*time.Second+term, view(5, "n2", "n3", "n4", "n5"))
	s.Settle(blockedByOwner)
	close(changed)
	if <-result == nil {
		f.Misconception, f.Read = "a-slice-is-a-snapshot", "concurrency"
		f.Lesson = "The same call was rejected when no Change interrupted it. Check whether Change modifies memory that Admit is still reading."
		s.Fatal(f)
	}
}

func TestAdmit_WaitsWhileFailuresExpire(t *testing.T) {
	story.Bubble(t, "A Change in the middle of Admit does not erase a recent failure.", func(t *testing.T, s *story.Story) {
		s.Need(notImplemented(), story.Failure{Read: "concurrency"})
		owner := (&places{lists: map[cluster.Identity]string{user1: "n1 n3"}}).owner
		var slow atomic.Bool
		changed := make(chan struct{})
		g := gate(s, func(id cluster.Identity, members []cluster.Member) (cluster.Member, error) {
			if slow.Load() {
				select {
				case <-changed:
				case <-t.Context().Done():
				}
			}
			return owner(id, members)
		})
		g.change(0, view(1, "n1", "n2", "n3"))
		g.change(10*time.Second, view(2, "n2", "n3"))
		const now = 11900 * time.Millisecond
		f := story.Failure{
			Happened: "n1 owned user/1 until it failed at 10s.", Got: "admitted at 11.9s", Want: "not before 12s",
			Lesson: "Admit must wait for the lease of every failed owner.", Read: "waiting-for-previous-owners",
		}
		if g.admit(now, user1) == nil {
			s.Fatal(f)
		}

		slow.Store(true)
		result := make(chan error, 1)
		go func() { result <- g.admit(now, user1) }()
		s.Settle(blockedByOwner)
		slow.Store(false)
		s.Note("", "Admit for 11.9s is inside Owner")
		go g.change(13*time.Second, view(3, "n2", "n3", "n4"))
		s.Settle(blockedByOwner)
		close(changed)
		if <-result == nil {
			f.Misconception, f.Read = "a-map-is-a-snapshot", "concurrency"
			f.Lesson = "The same call was rejected when no Change interrupted it, so Admit saw a part of that Change. Check what " +
				"Admit reads after it calls Owner. Assigning a map or a slice doesn't copy its contents."
			s.Fatal(f)
		}
	})
}
