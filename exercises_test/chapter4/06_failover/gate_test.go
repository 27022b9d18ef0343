package failover_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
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

// failedRounds records, by number, the rounds in which a test has failed.
var failedRounds = map[int]bool{}

// round makes t a test of round n, and skips it if an earlier round has failed. A gate that has no lock
// yet could otherwise crash the run in round 3, which would hide the failure that the learner needs to see.
// The rounds run in the order of their files' names.
func round(t *testing.T, n int) {
	t.Helper()
	for earlier := 1; earlier < n; earlier++ {
		if failedRounds[earlier] {
			t.Skipf("pass round %d first", earlier)
		}
	}
	t.Cleanup(func() {
		if t.Failed() {
			failedRounds[n] = true
		}
	})
}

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

// places assigns each identity to the first member in its preference list that is up.
type places struct {
	lists map[cluster.Identity]string
}

func (p *places) owner(id cluster.Identity, members []cluster.Member) (cluster.Member, error) {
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

// admits fails the test unless id is admitted at the given time. The failure f explains a needless wait.
func (g *gated) admits(at time.Duration, id cluster.Identity, f story.Failure) {
	err := g.admit(at, id)
	g.rejectOwnerError(err, id)
	switch rejected, ok := errors.AsType[*actor.RejectedError](err); {
	case !ok:
		f.Otherwise = "Admit must return nil here. Its error is not an *actor.RejectedError, so check where that error comes from."
		f = f.If(false)
	case rejected.RetryAfter > longestRun:
		f = beyondRun(f)
	}
	g.s.Need(err, f)
}

// longestRun exceeds the difference between any two times that a test passes to a gate.
const longestRun = 24 * time.Hour

// beyondRun replaces the lesson of f, for a wait so long that the choice of a lease can't explain it.
func beyondRun(f story.Failure) story.Failure {
	f.Otherwise = "RetryAfter is far longer than the whole test. Check that you compute it from the argument now, " +
		"because time.Now, time.Since and time.Until read a different clock. Also check its unit."
	f.Read = "what-to-write"
	return f.If(false)
}

// rejectOwnerError fails the test if err, a result of Admit, came from Owner.
func (g *gated) rejectOwnerError(err error, id cluster.Identity) {
	if noHost, ok := errors.AsType[*cluster.NoHostError](err); ok {
		g.s.Fatal(story.Failure{
			Misconception: "every-error-is-returned",
			Happened:      fmt.Sprintf("Owner found no owner for %s among [%s], and Admit returned that error.", id, list(&cluster.View{Members: noHost.Members})),
			Lesson:        "An error from Owner means that the identity had no owner in that view, so that view is no reason to reject it.",
			Read:          "waiting-for-previous-owners",
		})
	}
}

// waits fails the test unless id is rejected at the given time, with RetryAfter d.
func (g *gated) waits(at time.Duration, id cluster.Identity, d time.Duration) {
	err := g.admit(at, id)
	if err == nil {
		g.s.Fatal(story.Failure{
			Happened: fmt.Sprintf("Admit accepted %s at %v, but a failed member may hold a lease on it until %v.", id, at, at+d),
			Read:     "waiting-for-previous-owners",
		})
	}
	g.retryable(err, d, id)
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
	g.admits(at, id, late)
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
	g.rejectOwnerError(err, id)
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
	if rejected.RetryAfter > longestRun {
		f = beyondRun(f)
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
