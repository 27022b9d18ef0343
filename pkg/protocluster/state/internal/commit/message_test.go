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
	message commit.MessageState
	policy  commit.Policy
	arrival commit.Arrival

	changed  bool // changes are, or may be, in the store
	keyed    bool // so is a record that keeps the handler from running again
	worked   bool // it has been forwarded after making calls
	failed   bool // the message has failed
	excused  bool // the library has interrupted it, or has caused its first failure
	broken   bool // a step was invalid or interrupted
	answered bool // the caller has an answer, or the attempt has an outcome
	stashed  bool // the message has not returned from the stash
	over     bool // the activation or the attempt has ended
}

type save uint8 // saved, or 1 + a commit.Failure

const saved save = 0

func allSteps() (steps []commit.Step) {
	for end := commit.Returned; end <= commit.Invalid; end++ {
		for answer := commit.None; answer <= commit.Unknown; answer++ {
			for bits := range 1 << 5 {
				if bits&16 != 0 && end == commit.CalledSave {
					continue
				}
				steps = append(steps, commit.Step{End: end, Answer: answer, Changed: bits&1 != 0, HasContinuations: bits&2 != 0,
					SafeToRepeat: bits&4 != 0, MadeCalls: bits&8 != 0, Interrupted: bits&16 != 0})
			}
		}
	}
	return steps
}

// next applies a step and the result of its save, and returns the first invariant that they violate.
// The step is a run of the handler if resumes is set, and otherwise a continuation.
func (o *observer) next(s commit.Step, resumes bool, result save) (violated string) {
	if resumes {
		o.message.Resume()
	}
	o.stashed = o.stashed && !resumes || s.End == commit.Stashed
	arrival := o.arrival
	plan := o.message.End(s)
	outcome, changes := plan.Outcome, plan.KeepChanges && s.Changed
	if result == saved {
		o.message.Saved()
	} else {
		outcome = o.message.NotSaved(plan.Outcome, commit.Failure(result-1))
	}
	if result == saved || commit.Failure(result-1) == commit.MaybeWritten {
		o.changed = o.changed || changes
		o.keyed = plan.Store == commit.KeyOnly || plan.Store == commit.KeyAndAnswer ||
			o.keyed && plan.Store != commit.KeyAndRejection && plan.Store != commit.KeyDeleted
	}
	first := !o.answered
	o.worked = o.worked || plan.Outcome == commit.SendForward && s.MadeCalls
	transient := s.Answer == commit.Transient && !o.failed && !o.broken && (s.End == commit.Returned || s.End == commit.Stashed)
	o.excused = o.excused || transient || s.Interrupted && s.End != commit.Panicked
	o.broken = o.broken || s.Interrupted || s.End == commit.Invalid
	o.failed = o.failed || s.Answer.Failure() && s.End != commit.CalledSave
	reports := !slices.Contains([]commit.Outcome{commit.Wait, commit.LogLoss, commit.SendForward, commit.RequeueOneWay}, outcome)
	rejected := outcome == commit.Send && s.Answer == commit.Rejection
	o.answered, o.over = o.answered || reports, result != saved || s.End == commit.Panicked || reports && arrival.IsPostedOrReminder()
	runsOnce := arrival == commit.Posted || arrival == commit.Reminder && !o.policy.Manual
	looksOwn := slices.Contains([]commit.Answer{commit.Reply, commit.Error, commit.Final, commit.MaskedTransient}, s.Answer)
	switch {
	case arrival == commit.CallerKey && outcome == commit.Send && looksOwn && plan.Store != commit.KeyAndAnswer:
		return "a caller with its own key receives the handler's answer only if that is stored"
	case reports && !first:
		return "a message has one outcome"
	case (rejected || outcome == commit.NotDelivered) && o.changed:
		return "a request that is reported as not executed has changed nothing"
	case outcome == commit.RequeueOneWay && (arrival != commit.OneWay || o.changed || o.stashed || o.broken):
		return "a one-way message runs again only if it has saved nothing, has no verdict and doesn't return from the stash"
	case outcome == commit.NotDelivered && o.stashed:
		return "a stashed request is not also retried"
	case rejected && o.keyed:
		return "a rejected request can run again"
	case plan.Store == commit.KeyDeleted && o.changed:
		return "a request that has changed something keeps its key"
	case s.Answer == commit.Temporary && plan.Store == commit.KeyAndAnswer && !o.changed && result == saved && !o.worked:
		return "a temporary error is stored only if the request has had an effect"
	case arrival.HasKey() && changes && first && result == saved && !o.keyed:
		return "the key is saved with the first change"
	case changes && (s.End == commit.Panicked || s.End == commit.Invalid):
		return "a step that panics or is invalid changes nothing"
	case o.broken && (changes || plan.Store != commit.Nothing):
		return "nothing is stored once a step is invalid or interrupted"
	case arrival.IsPostedOrReminder() && plan.Outcome != commit.Wait && o.excused != (plan.Outcome == commit.RetryUncounted):
		return "an attempt is planned to be redelivered, and not to fail, exactly when the library has cut it short"
	case s.Interrupted && s.End != commit.Panicked && first && !arrival.IsPostedOrReminder() && arrival != commit.OneWay &&
		outcome != commit.CallerRetriesInterrupted:
		return "the caller of an interrupted request is told to retry"
	case changes && o.failed && !o.policy.Manual:
		return "a failed message changes nothing more"
	case runsOnce && plan.Outcome == commit.RetryAfterFailure && o.changed:
		return "a posted message or reminder is retried only if it has changed nothing"
	case (plan.Store == commit.Consumed) != (runsOnce && (plan.Outcome == commit.Done || plan.Outcome == commit.Drop)):
		return "a posted message or reminder is deleted exactly when it is done"
	case plan.Outcome == commit.Done && (s.HasContinuations || o.failed || o.stashed || s.End != commit.Returned):
		return "a message is done only when all its steps have succeeded"
	case runsOnce && changes && plan.Store != commit.Consumed && plan.Store != commit.InProgress:
		return "each change of a posted message or reminder is saved with its deletion or its mark"
	case result != saved &&
		slices.Contains([]commit.Outcome{commit.Send, commit.SendAsError, commit.SendForward, commit.Done, commit.Drop}, outcome):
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
			for i := range save(10) {
				after, resumes, result := o, i >= 5, i%5
				violated := after.next(s, resumes, result)
				if violated == "" && (visited[after] || after.over) {
					continue
				}
				longer := fmt.Sprintf("%s\n%+v, resumes %t, save %d", history, s, resumes, result)
				if violated != "" {
					t.Fatalf("violated: %s\n%s", violated, longer)
				}
				search(after, longer)
			}
		}
	}
	for arrival := commit.OneWay; arrival <= commit.Reminder; arrival++ {
		for bits := range 4 {
			p := commit.Policy{Manual: bits&1 != 0, NoSideEffects: bits&2 != 0}
			if p.Manual && arrival.HasKey() {
				continue
			}
			search(observer{message: commit.New(p, arrival), policy: p, arrival: arrival}, fmt.Sprintf("arrival %d, %+v", arrival, p))
		}
	}
	t.Logf("%d states, %d inputs each", len(visited), 10*len(steps))
}
