package failover_test

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

var (
	user1 = cluster.Identity{Kind: "user", Identity: "1"}
	user2 = cluster.Identity{Kind: "user", Identity: "2"}
)

// noon returns the start time for tests that don't simulate a cluster.
func noon() time.Time { return time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC) }

// view returns a view of the given members. Each is up unless a status follows its name,
// as in "n2 leaving".
func view(epoch uint64, members ...string) *cluster.View {
	v := &cluster.View{Epoch: epoch}
	for _, text := range members {
		id, status, _ := strings.Cut(text, " ")
		host, _, _ := strings.Cut(id, ".") // n5.2 is n5 after a restart
		m := cluster.Member{ID: id, Address: host + ":8080", Kinds: []string{"user"}, Status: cluster.Up}
		for _, s := range []cluster.Status{cluster.Joining, cluster.Leaving, cluster.Down} {
			if s.String() == status {
				m.Status = s
			}
		}
		v.Members = append(v.Members, m)
	}
	return v
}

// places assigns each identity to the first member in its preference list that is up. It
// counts the calls to owner, which may be concurrent.
type places struct {
	lists map[cluster.Identity]string
	asked atomic.Int64
}

func (p *places) owner(id cluster.Identity, members []cluster.Member) (cluster.Member, error) {
	p.asked.Add(1)
	for name := range strings.FieldsSeq(p.lists[id]) {
		for _, m := range members {
			if m.ID == name && m.Status == cluster.Up {
				return m, nil
			}
		}
	}
	return cluster.Member{}, &cluster.NoHostError{ID: id, Members: members}
}

// gated wraps a gate and traces the calls to it. Times are relative to noon. Calls of admit
// may overlap each other and one call of change.
type gated struct {
	s     *story.Story
	gate  *failover.Gate
	epoch atomic.Uint64 // not behind a mutex, which could hide a data race in the gate
}

func gate(s *story.Story, owner failover.Owner) *gated {
	return &gated{s: s, gate: failover.New(owner, term)}
}

func (g *gated) change(at time.Duration, v *cluster.View) string {
	gone := g.gate.Change(noon().Add(at), v)
	names := make([]string, 0, len(gone))
	for _, m := range gone {
		names = append(names, m.ID)
	}
	slices.Sort(names)
	g.epoch.Store(max(g.epoch.Load(), v.Epoch))
	g.s.NoteAs(story.Message("registry", "gate", ""), "", "at %v: Change(epoch %d: %s), gone: %v", at, v.Epoch, list(v), names)
	return fmt.Sprint(names)
}

func list(v *cluster.View) string {
	names := make([]string, len(v.Members))
	for i, m := range v.Members {
		if names[i] = m.ID; m.Status != cluster.Up {
			names[i] += " " + m.Status.String()
		}
	}
	return strings.Join(names, ", ")
}

// admit calls Admit with a valid lease.
func (g *gated) admit(at time.Duration, id cluster.Identity) error {
	now := noon().Add(at)
	call := fmt.Sprintf("at %v: Admit(%s)", at, id)
	g.s.Draw(story.Message("caller", "gate", call))
	err := g.gate.Admit(now, failover.Lease{Epoch: g.epoch.Load(), Until: now.Add(term)}, id)
	return g.s.DidAs(story.Reply("gate", "caller", "admitted", err), call, err)
}

// opens fails the test unless id is first admitted exactly at the given time.
func (g *gated) opens(at time.Duration, id cluster.Identity, early, late story.Failure) {
	const before = 700 * time.Millisecond
	errs := map[time.Duration]error{}
	for _, d := range []time.Duration{before, time.Nanosecond} {
		if errs[d] = g.admit(at-d, id); errs[d] == nil {
			early.Got, early.Want = fmt.Sprintf("admitted at %v", at-d), fmt.Sprintf("not before %v", at)
			g.s.Fatal(early)
		}
	}
	g.s.Need(g.admit(at, id), late)
	for d, err := range errs {
		g.retryable(err, d, id)
	}
}

// retryable fails the test unless err is a rejection with RetryAfter d.
func (g *gated) retryable(err error, d time.Duration, id cluster.Identity) {
	rejected, ok := errors.AsType[*actor.RejectedError](err)
	if ok && errors.Is(err, actor.ErrNotDelivered) && rejected.RetryAfter == d {
		return
	}
	f := story.Failure{
		Misconception: "an-error-is-an-error",
		Happened:      fmt.Sprintf("Admit rejected %s, which can be activated in %v.", id, d),
		Got:           fmt.Sprintf("%T: %v", err, err), Want: fmt.Sprintf("an *actor.RejectedError matching actor.ErrNotDelivered, with RetryAfter %v", d),
		Lesson: "Nothing was executed, so a retry is safe. An exact RetryAfter saves the caller from guessing or polling.",
		Otherwise: "The rejection has the wrong RetryAfter. It must be the time until the last lease of a failed owner of this " +
			"identity expires.",
		Read: "retryable-errors",
	}.If(!ok || !errors.Is(err, actor.ErrNotDelivered) || rejected.RetryAfter == 0)
	if !ok {
		g.s.Need(err, f)
	}
	g.s.Fatal(f)
}

// notImplemented returns the stub's error if the exercise is not implemented yet.
func notImplemented() error {
	if err := failover.New(owner, term).Admit(noon(), failover.Lease{}, user1); todo.Is(err) {
		return err
	}
	return nil
}

func TestMayActivate_ChecksEpochAndExpiry(t *testing.T) {
	s := story.Begin(t, "A member may act only while it holds an unexpired lease for the latest epoch it has seen.")
	lease := failover.Lease{Epoch: 7, Until: noon()}
	for _, row := range []struct {
		before        time.Duration
		epoch         uint64
		want          bool
		misconception string
		why           string
	}{
		{time.Second, 7, true, "", "the lease is for this epoch and has not expired"},
		{time.Nanosecond, 7, true, "", "the lease is for this epoch and has not expired"},
		{0, 7, false, "same-epoch-is-enough", "the lease expires at this instant, so another member may take over"},
		{-time.Hour, 7, false, "same-epoch-is-enough", "the lease expired an hour ago, even though no newer view has arrived"},
		{time.Second, 8, false, "time-is-enough", "the lease is for an older view, which may assign more identities to this member"},
		{time.Second, 6, false, "time-is-enough", "the lease is for a view that this member hasn't seen yet"},
	} {
		now := lease.Until.Add(-row.before)
		got := failover.MayActivate(now, lease, row.epoch)
		s.Note("", "lease for epoch 7 has %v left, latest epoch is %d: %v", row.before, row.epoch, got)
		if got != row.want {
			if !got {
				s.Need(notImplemented(), story.Failure{Read: "leases"})
			}
			s.Fatal(story.Failure{
				Misconception: row.misconception,
				Happened:      fmt.Sprintf("MayActivate was called with %v left on a lease for epoch 7, and a latest epoch of %d: %s.", row.before, row.epoch, row.why),
				Got:           got, Want: row.want,
				Lesson: "Check both conditions. The expiry time protects a member that missed a view change. The epoch " +
					"protects one that saw a change before its lease expired.",
				Read: "leases",
			})
		}
	}
}

func TestChange_ReturnsDepartedMembers(t *testing.T) {
	s := story.Begin(t, "Change returns each member that is gone exactly once.")
	g := gate(s, (&places{}).owner)
	for _, row := range []struct {
		view *cluster.View
		want string
		why  string
	}{
		{view(1, "n1", "n2", "n3", "n4 joining"), "[]", "no member can be gone in the first view"},
		{view(2, "n1", "n2 leaving", "n3", "n4"), "[]", "a leaving member still serves its actors"},
		{view(3, "n1", "n3 down", "n4", "n5"), "[n2 n3]", "n2 is missing, n3 is down, and n5 has just joined"},
		{view(4, "n1", "n4", "n5"), "[]", "n3 was already reported"},
		{view(3, "n1", "n4"), "[]", "this view is older than the current one"},
		{view(4, "n1"), "[]", "this view is not newer than the current one"},
		{view(6, "n1", "n5.2"), "[n4 n5]", "n4 is missing, and n5 restarted under a new ID"},
		{view(7, "n1", "n5.2 leaving", "n6 joining"), "[]", "no member is missing"},
		{view(8, "n1"), "[n5.2 n6]", "n5.2 and n6 are missing, whatever their status was"},
	} {
		if got := g.change(0, row.view); got != row.want {
			if got == "[]" {
				s.Need(notImplemented(), story.Failure{Read: "reporting-departed-members"})
			}
			s.Fatal(story.Failure{
				Misconception: "nobody-re-asks",
				Happened:      fmt.Sprintf("Change was called with epoch %d and members %s: %s.", row.view.Epoch, list(row.view), row.why),
				Got:           got, Want: row.want,
				Lesson: "The caller uses this list to invalidate cached PIDs. Without it, requests keep going to members that are gone.",
				Otherwise: "Change must return exactly the members that were in the previous view and are now down or missing, and " +
					"none for a view that isn't newer.",
				Read: "reporting-departed-members",
			}.If(len(got) < len(row.want)))
		}
	}
	s.Need(g.admit(term, user1), story.Failure{
		Happened: "No owner of user/1 has failed.",
		Lesson:   "Admit must accept an identity if the lease is valid and no earlier owner's lease can be.",
		Read:     "what-to-write",
	})
}

func TestAdmit_RequiresValidLease(t *testing.T) {
	s := story.Begin(t, "Without a valid lease for the current view, Admit returns a retryable error.")
	g := gate(s, (&places{lists: map[cluster.Identity]string{user1: "n1"}}).owner)
	lasts := noon().Add(time.Hour)
	wantRejected := func(what, misconception string, lease failover.Lease, now time.Time) {
		err := s.Did(what, g.gate.Admit(now, lease, user1))
		rejected, ok := errors.AsType[*actor.RejectedError](err)
		if err != nil && ok && errors.Is(err, actor.ErrNotDelivered) && rejected.RetryAfter > 0 && rejected.RetryAfter <= term {
			return
		}
		f := story.Failure{
			Misconception: "an-error-is-an-error", Happened: "Admit was called " + what + ".",
			Got:    fmt.Sprintf("%T: %v", err, err),
			Want:   "an *actor.RejectedError matching actor.ErrNotDelivered, with a positive RetryAfter of at most one lease duration",
			Lesson: "Nothing was executed, so a retry is safe. Unless the error shows that, the caller has to give up.", Read: "retryable-errors",
		}
		if err == nil {
			f.Misconception, f.Read = misconception, "leases"
			f.Lesson = "A lease is valid for one epoch and a limited time. Admit must check both on every call."
		}
		if !ok {
			s.Need(err, f)
		}
		s.Fatal(f)
	}
	wantRejected("before the first view, with a lease for epoch 0", "time-is-enough", failover.Lease{Until: lasts}, noon())
	g.change(0, view(3, "n1", "n2"))
	late := noon().Add(term)
	s.Need(s.Did("Admit with a valid lease", g.gate.Admit(late, failover.Lease{Epoch: 3, Until: lasts}, user1)), story.Failure{
		Misconception: "waits-for-ever",
		Happened:      "The only view is one lease duration old, and this member has a lease for it.", Lesson: "All older leases have expired, so there is no reason to wait.", Read: "new-members",
	})
	wantRejected("with no lease", "", failover.Lease{}, late)
	wantRejected("with a lease that expires at that instant", "same-epoch-is-enough", failover.Lease{Epoch: 3, Until: late}, late)
	wantRejected("with a lease for the previous view", "time-is-enough", failover.Lease{Epoch: 2, Until: lasts}, late)
	wantRejected("with a lease for a view that the gate hasn't seen", "time-is-enough", failover.Lease{Epoch: 4, Until: lasts}, late)
}

func TestAdmit_WaitsForFailedOwner(t *testing.T) {
	s := story.Begin(t, "A failed member's identities wait for its lease to expire. All others are admitted immediately.")
	p := &places{lists: map[cluster.Identity]string{user1: "n1 n2", user2: "n2"}}
	g := gate(s, p.owner)
	g.change(0, view(1, "n1", "n2", "n3"))
	g.change(10*time.Second, view(2, "n2", "n3"))
	s.Need(g.admit(10*time.Second, user2), story.Failure{
		Misconception: "stops-the-world",
		Happened:      "n1 failed. user/2 has always belonged to n2, but Admit rejected it.",
		Lesson:        "Only identities that n1 owned can still be active on it. The others don't need to wait.", Read: "waiting-for-previous-owners",
	})
	g.opens(10*time.Second+term, user1, story.Failure{
		Misconception: "timeout-is-death",
		Happened:      "n1, the owner of user/1, was removed from the view at 10s. It may have received a 2s lease just before that.",
		Lesson:        "Removal from the view doesn't prove that n1 has stopped. It is safe to take over only when its lease has expired.", Read: "leases",
	}, story.Failure{
		Misconception: "waits-for-ever",
		Happened:      "n1 failed one lease duration ago, so its lease has expired, but user/1 is still rejected.",
		Lesson: "The wait must end exactly one lease duration after the view change. Check where you measure it from, and how you " +
			"compare the times.",
		Read: "waiting-for-previous-owners",
	})
	g.change(20*time.Second, view(3, "n2 down", "n3"))
	early := story.Failure{
		Misconception: "only-the-last-owner",
		Happened:      "n2, the owner of user/2, was marked as down at 20s and is missing from the next view.",
		Lesson: "The wait must last one lease duration from 20s. Check that a member marked as down counts as failed, and that " +
			"the wait survives the view change at 20.5s.",
		Read: "waiting-for-previous-owners",
	}
	if g.admit(20*time.Second, user2) == nil {
		early.Misconception, early.Read = "", "leases"
		early.Lesson = "A member that is marked as down may still be running, just like one that is missing from the view."
	}
	g.change(20500*time.Millisecond, view(4, "n3"))
	g.opens(20*time.Second+term, user2, early, story.Failure{
		Happened: "n2 was marked as down at 20s and removed at 20.5s. No member has owned user/2 since 20s.",
		Lesson:   "The last lease under which user/2 could be active expires at 22s. The view change at 20.5s must not extend the wait.",
		Read:     "waiting-for-previous-owners",
	})
}

func TestAdmit_CallsOwnerWithoutLock(t *testing.T) {
	story.Bubble(t, "A slow call to Owner does not block Change.", func(t *testing.T, s *story.Story) {
		over := make(chan struct{})
		t.Cleanup(func() { close(over) })
		g := gate(s, func(id cluster.Identity, members []cluster.Member) (cluster.Member, error) {
			if id == user1 {
				<-over
			}
			return owner(id, members)
		})
		g.change(0, view(1, "n1", "n2"))
		g.change(10*time.Second, view(2, "n2"))
		s.Need(g.admit(10*time.Second+term, user2), story.Failure{Happened: "The only failure was one lease duration ago.", Lesson: "All older leases have expired, so there is no reason to wait.", Read: "waiting-for-previous-owners"})
		g.change(20*time.Second, view(3, "n3"))
		go func() {
			_ = g.gate.Admit(noon().Add(20*time.Second), failover.Lease{Epoch: 3, Until: noon().Add(time.Hour)}, user1)
		}()
		locked := story.Failure{
			Misconception: "asks-under-its-lock",
			Happened:      "Admit called Owner for user/1, and Owner blocked. Another goroutine is now blocked on a mutex.",
			Lesson: "Owner is a callback, so it may be slow or call back into the gate. Copy what you need " +
				"under the lock, and unlock before you call it.",
			Read: "concurrency",
		}
		s.Settle(locked)
		go func() { _ = g.gate.Change(noon().Add(21*time.Second), view(4, "n3", "n4")) }()
		s.Settle(locked)
	})
}

func TestAdmit_WaitsForEarlierOwners(t *testing.T) {
	s := story.Begin(t, "An identity waits for every owner it had within the last lease duration, not just the latest.")
	p := &places{lists: map[cluster.Identity]string{user1: "n1 n4 n2 n3"}}
	g := gate(s, p.owner)
	g.change(0, view(1, "n1", "n2", "n3"))
	g.change(10*time.Second, view(2, "n2", "n3"))
	g.change(10500*time.Millisecond, view(3, "n2", "n3", "n4"))
	g.change(11*time.Second, view(4, "n2 leaving", "n3", "n4 leaving"))
	g.opens(10*time.Second+term, user1, story.Failure{
		Misconception: "only-the-last-owner",
		Happened:      "user/1 moved from n1 to n2, n4 and then n3. n1 failed at 10s. n2 and n4 are still members, and never activated it.",
		Lesson:        "The previous owner may itself have been waiting for an earlier one. Views can change faster than leases expire.",
		Read:          "waiting-for-previous-owners",
	}, story.Failure{
		Misconception: "the-wait-begins-anew",
		Happened:      "n1 failed at 10s, and the view has changed twice since. One lease duration after the failure, user/1 is still rejected.",
		Lesson:        "Each wait must end one lease duration after its own view was replaced. Check whether later changes extend it.",
		Read:          "waiting-for-previous-owners",
	})
}

func TestAdmit_WaitsDespiteChurn(t *testing.T) {
	s := story.Begin(t, "An identity waits a full lease duration for its failed owner, however often the view changes.")
	p := &places{lists: map[cluster.Identity]string{user1: "n1 n2"}}
	g := gate(s, p.owner)
	g.change(0, view(1, "n1", "n2"))
	for i := range 40 {
		g.change(10*time.Second+time.Duration(i)*term/100, view(uint64(i+2), "n2", fmt.Sprintf("x%d", i)))
	}
	g.opens(10*time.Second+term, user1, story.Failure{
		Misconception: "a-few-views-are-enough",
		Happened:      "n1, the owner of user/1, failed at 10s. Then the view changed 39 more times as other members came and went.",
		Lesson: "n1's lease may still be valid, so Admit must reject user/1. Check that you discard old views by age, not by " +
			"count.",
		Read: "waiting-for-previous-owners",
	}, story.Failure{
		Misconception: "the-wait-begins-anew",
		Happened:      "n1 failed one lease duration ago. None of the members that failed later ever owned user/1.",
		Lesson:        "Each wait must end one lease duration after its own view was replaced. Check whether later changes extend it.",
		Read:          "waiting-for-previous-owners",
	})
}

// A member may still hold a lease for an earlier view, because it can fail without ever
// seeing the next one.
func TestAdmit_ViewsExpireIndependently(t *testing.T) {
	s := story.Begin(t, "The wait starts when an identity moves away from its owner, not when that owner fails.")
	p := &places{lists: map[cluster.Identity]string{user1: "n4 n1 n2", user2: "n1 n2"}}
	g := gate(s, p.owner)
	g.change(0, view(1, "n1", "n2"))
	g.change(10*time.Second, view(2, "n1", "n2", "n4"))
	g.change(11*time.Second, view(3, "n2", "n4"))
	early := story.Failure{
		Misconception: "timeout-is-death",
		Happened:      "user/2 belonged to n1 until n1 failed at 11s.", Lesson: "n1 could have renewed its lease on user/2 until then.", Read: "waiting-for-previous-owners",
	}
	if r, ok := errors.AsType[*actor.RejectedError](g.admit(11*time.Second, user2)); ok && r.RetryAfter == term-time.Second {
		early.Misconception = "the-first-lease-decides"
		early.Happened = "n1 owned user/2 in epochs 1 and 2, whose leases expire at 12s and 13s. Admit waited only for the first of them."
		early.Lesson = "Several earlier views can have a failed owner. The lease that expires last decides, so don't stop at the first match."
	}
	g.opens(10*time.Second+term, user1, story.Failure{
		Misconception: "only-the-last-owner",
		Happened:      "user/1 moved from n1 to n4 at 10s. n1 failed at 11s, possibly without seeing that change.",
		Lesson:        "If n1 is only paused, it still holds its lease for the first view.", Read: "waiting-for-previous-owners",
	}, story.Failure{
		Misconception: "the-wait-begins-anew",
		Happened:      "user/1 moved away from n1 at 10s, so n1's lease on it expired by 12s. n4 may now activate it.",
		Lesson:        "A lease is for one view. Leases for the first view expire one lease duration after the second view replaces it.", Read: "waiting-for-previous-owners",
	})
	g.opens(11*time.Second+term, user2, early, story.Failure{Misconception: "waits-for-ever", Happened: "n1 failed one lease duration ago.", Lesson: "Its lease has expired.", Read: "waiting-for-previous-owners"})
}

func TestAdmit_NewMemberWaits(t *testing.T) {
	s := story.Begin(t, "A new member waits one lease duration, because it can't know which members failed before it joined.")
	g := gate(s, (&places{lists: map[cluster.Identity]string{user1: "n4"}}).owner)
	g.change(10*time.Second, view(9, "n2", "n3", "n4"))
	g.change(11*time.Second, view(10, "n2", "n3", "n4", "n5")) // neither ends nor restarts the wait
	g.opens(10*time.Second+term, user1, story.Failure{
		Misconception: "the-newcomer-knows-all",
		Happened:      "n4 joined at 10s. It can't see that n1, the owner of user/1, failed just before that.",
		Lesson:        "The first view that a member sees is not necessarily the cluster's first view.", Read: "new-members",
	}, story.Failure{
		Misconception: "waits-for-ever",
		Happened:      "n4 has been a member for one lease duration.", Lesson: "Any member that failed before n4 joined has lost its lease by now.", Read: "new-members",
	})
}

func TestAdmit_NoWaitAfterGracefulLeave(t *testing.T) {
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
		s.Need(g.admit(step.at, user1), story.Failure{
			Misconception: "gone-is-gone",
			Happened:      "user/1 moved from n1 to n2: " + step.what + ".",
			Lesson: "A member that leaves gracefully stops its actors before it exits. Waiting for its lease " +
				"would defeat the purpose of a graceful shutdown.",
			Read: "graceful-departures",
		})
	}
	g.change(20*time.Second, view(6, "n1", "n3 leaving"))
	g.opens(20*time.Second+term, user2, story.Failure{
		Misconception: "timeout-is-death", Happened: "n2, the owner of user/2, failed at 20s. The member that is leaving is n3.",
		Lesson: "Check whether the previous owner itself was leaving. The status of other members is irrelevant.", Read: "graceful-departures",
	}, story.Failure{Misconception: "waits-for-ever", Happened: "n2 failed one lease duration ago.", Lesson: "Its lease has expired.", Read: "waiting-for-previous-owners"})
}

func TestGate_DiscardsExpiredViews(t *testing.T) {
	s := story.Begin(t, "A gate keeps only the views from the last lease duration.")
	p := &places{lists: map[cluster.Identity]string{user1: "n1"}}
	g := gate(s, p.owner)
	for i := range 100 {
		g.change(time.Duration(i)*time.Minute, view(uint64(i+1), "n1", fmt.Sprintf("x%d", i)))
	}
	p.asked.Store(0)
	s.Need(g.admit(99*time.Minute, user1), story.Failure{
		Misconception: "stops-the-world",
		Happened:      "x98 failed, but it never owned user/1.",
		Lesson:        "Only a failed owner of this identity may delay it. Check that you call Owner on each replaced view.",
		Read:          "waiting-for-previous-owners",
	})
	if asked := p.asked.Load(); asked > 5 {
		s.Fatal(story.Failure{
			Misconception: "keeps-every-view",
			Happened:      "The view changed once a minute, a hundred times. Then Admit was called for user/1.",
			Got:           fmt.Sprintf("%d calls to Owner", asked), Want: "one or two",
			Lesson: "A replaced view is irrelevant after one lease duration. A gate that keeps every view gets slower over time.", Read: "waiting-for-previous-owners",
		})
	}
}

func TestAdmit_WaitsForLastLease(t *testing.T) {
	s := story.Begin(t, "After two owners have failed, RetryAfter covers the lease that expires last.")
	g := gate(s, (&places{lists: map[cluster.Identity]string{user1: "n1 n2 n3"}}).owner)
	g.change(0, view(1, "n1", "n2", "n3"))
	g.change(10*time.Second, view(2, "n2", "n3"))
	g.change(11*time.Second, view(3, "n3"))
	err := g.admit(11*time.Second, user1)
	if r, ok := errors.AsType[*actor.RejectedError](err); ok && r.RetryAfter == term-time.Second {
		s.Fatal(story.Failure{Misconception: "the-first-lease-decides", Happened: "user/1 belonged to n1, which failed at 10s, and then to n2, which failed at 11s.",
			Got: r.RetryAfter, Want: term, Lesson: "A retry succeeds only after every one of those leases has expired.", Read: "retryable-errors"})
	}
	g.retryable(err, term, user1)
}

func TestAdmit_NoWaitWithoutPreviousOwner(t *testing.T) {
	s := story.Begin(t, "An identity that had no owner is admitted immediately.")
	g := gate(s, (&places{lists: map[cluster.Identity]string{user1: "n2"}}).owner)
	g.change(0, view(1, "n1"))
	g.change(10*time.Second, view(2, "n1", "n2"))
	s.Need(g.admit(10*time.Second, user1), story.Failure{Misconception: "no-owner-is-a-failed-owner",
		Happened: "No member could host user/1 until n2 joined at 10s, so Owner returned an error for the first view.",
		Lesson:   "If an identity had no owner, no member holds a lease on it.", Read: "waiting-for-previous-owners"})
}

// The race detector reports any access that a solution leaves unguarded.
func TestGate_ConcurrentUse(t *testing.T) {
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
