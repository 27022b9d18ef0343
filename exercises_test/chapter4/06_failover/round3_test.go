package failover_test

import (
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Start reading here. The race detector reports any access that a solution leaves unguarded.
func TestRound3_ConcurrentUse(t *testing.T) {
	round(t, 3)
	story.Bubble(t, "Admit and Change are safe for concurrent use.", func(_ *testing.T, s *story.Story) {
		g := failover.New(func(_ cluster.Identity, members []cluster.Member) (cluster.Member, error) { return members[1], nil }, term)
		g.Change(noon(), view(1, "n1", "n2"))
		lease := failover.Lease{Epoch: 1, Until: noon().Add(2 * term)}
		s.Need(g.Admit(noon().Add(term), lease, user1), story.Failure{
			Happened: "No owner of user/1 has failed.",
			Lesson:   "Admit must accept an identity if the lease is valid and no earlier owner's lease can be.",
			Read:     "what-to-write",
		})
		var callers sync.WaitGroup
		var admitted atomic.Bool
		var epoch atomic.Uint64
		for range 4 {
			callers.Go(func() {
				for range 100 {
					_ = g.Admit(noon().Add(term), failover.Lease{Epoch: epoch.Load(), Until: lease.Until}, user1) // reads the replaced views
					if err := g.Admit(noon().Add(term), failover.Lease{Epoch: 1, Until: noon()}, user1); err == nil {
						admitted.Store(true)
					}
				}
			})
		}
		for i := range uint64(100) {
			callers.Go(func() { g.Change(noon().Add(term), view(1, "n1", "n2")) })
			now := noon().Add(term + time.Duration(i)*term/2)
			g.Change(now, churn(i+2))
			epoch.Store(i + 2)
			// These calls overlap the next Change, and find a previous owner that has failed.
			for range 2 {
				callers.Go(func() { _ = g.Admit(now, failover.Lease{Epoch: i + 2, Until: now.Add(term)}, user1) })
			}
			runtime.Gosched()
		}
		callers.Wait()
		if admitted.Load() {
			s.Fatal(story.Failure{Happened: "Admit accepted an expired lease.", Lesson: "An expired lease is invalid in every view.", Read: "leases"})
		}
	})
}

// This test and the next apply only to a gate that calls Owner without its lock. Otherwise, Change waits for Admit.
func TestRound3_WaitsWhileViewsExpire(t *testing.T) {
	round(t, 3)
	story.Bubble(t, "A Change in the middle of Admit does not hide a failed owner.", func(t *testing.T, s *story.Story) {
		s.Need(notImplemented(s), story.Failure{Read: "round-3-concurrency"})
		for call := range int32(3) { // one for each replaced view
			changeDuringOwner(t, s, call+1)
		}
	})
}

func TestRound3_WaitsWhileFailuresExpire(t *testing.T) {
	round(t, 3)
	story.Bubble(t, "A Change in the middle of Admit does not erase a recent failure.", func(t *testing.T, s *story.Story) {
		s.Need(notImplemented(s), story.Failure{Read: "round-3-concurrency"})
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
		s.Rest()
		slow.Store(false)
		s.Note("", "Admit for 11.9s is inside Owner")
		go g.change(13*time.Second, view(3, "n2", "n3", "n4"))
		s.Rest()
		close(changed)
		if <-result == nil {
			f.Misconception, f.Read = "a-map-is-a-snapshot", "round-3-concurrency"
			f.Lesson = "The same call was rejected when no Change interrupted it, so Admit saw a part of that Change. Check what " +
				"Admit reads after it calls Owner. Assigning a map or a slice doesn't copy its contents."
			s.Fatal(f)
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
	s.Rest()
	callsLeft.Store(0)
	go g.change(10*time.Second+term, view(5, "n2", "n3", "n4", "n5"))
	s.Rest()
	close(changed)
	if <-result == nil {
		f.Misconception, f.Read = "a-slice-is-a-snapshot", "round-3-concurrency"
		f.Lesson = "The same call was rejected when no Change interrupted it. Check whether Change modifies memory that Admit is still reading."
		s.Fatal(f)
	}
}

// churn returns a view in which one member of the previous epoch has failed, one has left and one is leaving.
func churn(epoch uint64) *cluster.View {
	return view(epoch, "n1", fmt.Sprintf("x%07d", epoch), fmt.Sprintf("y%07d leaving", epoch), fmt.Sprintf("y%07d", epoch+1))
}
