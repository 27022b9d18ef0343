package failover_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Start reading here. At 10s, n1 holds a lease for epoch 7 that lasts until 12s.
func TestRound1_LeaseEndsAtTwelveSeconds(t *testing.T) {
	round(t, 1)
	s := story.Begin(t, "A member with a lease until 12s may activate user/1 at 10s, but not at 12s.")
	g := failover.New(owner, 2*time.Second)
	g.Change(noon(), view(7, "n1"))
	lease := failover.Lease{Epoch: 7, Until: noon().Add(12 * time.Second)}

	err := s.Did("at 10s: Admit(user/1)", g.Admit(noon().Add(10*time.Second), lease, user1))
	s.Need(err, story.Failure{Happened: "Admit rejected a lease that had 2s left.", Read: "leases"})

	err = s.Did("at 12s: Admit(user/1)", g.Admit(noon().Add(12*time.Second), lease, user1))
	if err == nil {
		s.Fatal(story.Failure{Happened: "Admit accepted a lease at the instant when it expired.", Read: "leases"})
	}
}

func TestRound1_MayActivateChecksEpochAndExpiry(t *testing.T) {
	round(t, 1)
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
				s.Need(notImplemented(s), story.Failure{Read: "leases"})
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

func TestRound1_ChangeReturnsDepartedMembers(t *testing.T) {
	round(t, 1)
	s := story.Begin(t, "Change returns each member that is gone exactly once.")
	g := gate(s, (&places{lists: map[cluster.Identity]string{user1: "n1"}}).owner)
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
				s.Need(notImplemented(s), story.Failure{Read: "reporting-departed-members"})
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
	g.admits(term, user1, story.Failure{
		Happened: "No owner of user/1 has failed.",
		Lesson:   "Admit must accept an identity if the lease is valid and no earlier owner's lease can be.",
		Read:     "what-to-write",
	})
}

func TestRound1_ChangeDoesNotModifyView(t *testing.T) {
	round(t, 1)
	s := story.Begin(t, "Change does not modify the view, which is shared.")
	g := gate(s, (&places{lists: map[cluster.Identity]string{user1: "n3"}}).owner)
	for i, v := range []*cluster.View{view(1, "n1 down", "n2", "n3"), view(2, "n2 down", "n3 leaving", "n4"), view(3, "n4", "n5 joining")} {
		before := fmt.Sprint(v.Members)
		g.change(time.Duration(i)*term, v)
		s.Need(notImplemented(s), story.Failure{Read: "reporting-departed-members"})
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

func TestRound1_AdmitRequiresValidLease(t *testing.T) {
	round(t, 1)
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
		Happened:      "The only view is one lease duration old, and this member has a lease for it.", Lesson: "The lease is valid and all older leases have expired, so Admit must return nil.", Read: "leases",
	})
	wantRejected("with no lease", "", failover.Lease{}, late)
	wantRejected("with a lease that expires at that instant", "same-epoch-is-enough", failover.Lease{Epoch: 3, Until: late}, late)
	wantRejected("with a lease for the previous view", "time-is-enough", failover.Lease{Epoch: 2, Until: lasts}, late)
	wantRejected("with a lease for a view that the gate hasn't seen", "time-is-enough", failover.Lease{Epoch: 4, Until: lasts}, late)
}
