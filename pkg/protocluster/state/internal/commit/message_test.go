package commit_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// An observer follows what a message has stored and reported, and checks the invariants that hold
// whatever the tables say. It is comparable, so the search visits each of its values once and covers
// histories of any length.
type observer struct {
	message commit.Message
	policy  commit.Policy

	changed  bool // changes are, or may be, in the store
	keyed    bool // so is a record that keeps the handler from running again
	failed   bool // the message has failed
	answered bool // the caller has an answer, or the attempt has an outcome
	over     bool // the activation or the attempt has ended
}

type save uint8 // saved, or 1 + a commit.Failure

const saved save = 0

func allSteps() (steps []commit.Step) {
	for end := commit.Returned; end <= commit.Invalid; end++ {
		for answer := commit.None; answer <= commit.Unknown; answer++ {
			for bits := range 1 << 5 {
				steps = append(steps, commit.Step{End: end, Answer: answer, Changed: bits&1 != 0, Pending: bits&2 != 0,
					Harmless: bits&4 != 0, Derived: bits&8 != 0, Repeated: bits&16 != 0})
			}
		}
	}
	return steps
}

// next applies a step and the result of its save, and returns the first invariant that they violate.
func (o *observer) next(s commit.Step, result save) (violated string) {
	arrival := o.message.Arrival()
	plan := o.message.End(s)
	outcome, changes := plan.Then, plan.Keep && s.Changed
	if result == saved {
		o.message.Saved()
	} else {
		outcome = o.message.NotSaved(plan.Then, commit.Failure(result-1))
	}
	if result == saved || commit.Failure(result-1) == commit.MaybeWritten {
		o.changed = o.changed || changes
		o.keyed = plan.Store == commit.Key || plan.Store == commit.Answered || o.keyed && plan.Store != commit.Rejected
	}
	first := !o.answered
	o.failed = o.failed || s.Answer.Failure() && s.End != commit.Paused
	reports := !slices.Contains([]commit.Outcome{commit.Wait, commit.Log, commit.Relay}, outcome)
	rejected := outcome == commit.Send && s.Answer == commit.Rejection
	o.answered, o.over = o.answered || reports, result != saved || s.End == commit.Panicked || reports && arrival.Durable()
	switch {
	case reports && !first:
		return "a message has one outcome"
	case (rejected || outcome == commit.NotDelivered) && o.changed:
		return "a request that is reported as not executed has changed nothing"
	case outcome == commit.NotDelivered && s.End == commit.Stashed:
		return "a stashed request is not also retried"
	case rejected && o.keyed:
		return "a rejected request can run again"
	case arrival.HasKey() && changes && first && result == saved && !o.keyed:
		return "the key is saved with the first change"
	case changes && (s.End == commit.Panicked || s.End == commit.Invalid || s.Repeated):
		return "a step that panics, is invalid or was saved before changes nothing"
	case changes && o.failed && (o.policy.Rollback || arrival == commit.Posted):
		return "a failed message changes nothing more"
	case (plan.Store == commit.Consumed) != (arrival == commit.Posted && (plan.Then == commit.Done || plan.Then == commit.Drop)):
		return "a posted message is deleted exactly when it is done"
	case plan.Then == commit.Done && (s.Pending || o.failed || s.End != commit.Returned):
		return "a message is done only when all its steps have succeeded"
	case arrival == commit.Posted && changes && plan.Store != commit.Consumed && plan.Store != commit.Progress:
		return "each change of a posted message is saved with its deletion or its position"
	case result != saved && slices.Contains([]commit.Outcome{commit.Send, commit.SendAsError, commit.Relay, commit.Done, commit.Drop}, outcome):
		return "nothing is acknowledged unless it is saved"
	}
	return ""
}

func TestMessage_Invariants(t *testing.T) {
	steps, visited := allSteps(), make(map[observer]bool)
	var search func(o observer, history string)
	search = func(o observer, history string) {
		if visited[o] || o.over {
			return
		}
		visited[o] = true
		for _, s := range steps {
			for result := saved; result <= 1+save(commit.Refused); result++ {
				after := o
				violated := after.next(s, result)
				if violated == "" && (visited[after] || after.over) {
					continue
				}
				longer := fmt.Sprintf("%s\n%+v, save %d", history, s, result)
				if violated != "" {
					t.Fatalf("violated: %s\n%s", violated, longer)
				}
				search(after, longer)
			}
		}
	}
	for arrival := commit.OneWay; arrival <= commit.Reminder; arrival++ {
		for bits := range 4 {
			p := commit.Policy{Rollback: bits&1 != 0, NoSideEffects: bits&2 != 0}
			search(observer{message: commit.New(p, arrival), policy: p}, fmt.Sprintf("arrival %d, %+v", arrival, p))
		}
	}
	t.Logf("%d states, %d inputs each", len(visited), 4*len(steps))
}
