package wallet_test

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

const invariant = "Every acknowledged deposit must be in the balance exactly once."

// The reasons why a deposit was not in the store when it was acknowledged.
const (
	neverSaved   = "without calling Save"
	stillSaving  = "before Save had returned"
	savedInVain  = "although Save had failed"
	saveRejected = "although the store had rejected its Save"
)

// whyUnsaved returns the reason why no attempt at a's deposit has written to the store, or "" if one has.
func (w *world) whyUnsaved(a *attempt) string {
	switch {
	case a.Amount == 0 || slices.ContainsFunc(w.attemptsAt(a.ID), func(a *attempt) bool { return a.applied > 0 }):
		return ""
	case errors.Is(a.saveErr, wallet.ErrRejected):
		return saveRejected
	case a.saveErr != nil:
		return savedInVain
	case a.saves > 0:
		return stillSaving
	}
	return neverSaved
}

// explain returns the failure of an audit that found the balance got. It names a cause only if the run shows it.
func (w *world) explain(got int64) story.Failure {
	f, found := w.whyLost()
	if got > w.total() {
		f, found = w.whyDoubled(got - w.total())
	}
	if !found {
		f = story.Failure{Lesson: invariant + " Follow the stored state through the trace.", Otherwise: invariant}
	}
	if field := unexported(); field != "" && (!found || got > w.total() || w.overwrite != nil) {
		f.Misconception = "every-field-is-stored"
		f.Lesson += fmt.Sprintf(" The store doesn't keep State.%s, because it is not exported.", field)
	}
	f.Happened = fmt.Sprintf("The audit found a balance of %d, but the acknowledged deposits add up to %d. %s", got, w.total(), f.Happened)
	return f
}

func (w *world) whyLost() (f story.Failure, found bool) {
	if i := slices.IndexFunc(w.attempts, func(a *attempt) bool { return a.unsaved != "" }); i >= 0 {
		a := w.attempts[i]
		switch a.unsaved {
		case neverSaved:
			f.Lesson = "A member's memory ends with the member. An acknowledgment promises that the deposit outlives it."
		case stillSaving:
			f = story.Failure{Misconception: "saves-in-the-background", Lesson: "A crash also ends the writes that are still on their way."}
		default:
			f = story.Failure{Misconception: "a-save-always-works", Lesson: "The client stops retrying once a deposit is acknowledged."}
		}
		f.Happened = fmt.Sprintf("%s acknowledged %s %s.", a.node.name, a.ID, a.unsaved)
		return f, true
	}
	for _, a := range w.attempts {
		switch n := a.node; {
		case n.name == "n1" || n.loaded || n.ctx.Err() != nil && a.applied == 0:
		case n.loads > 0:
			return story.Failure{
				Misconception: "an-error-is-an-empty-wallet", Happened: n.name + " went on although Load had failed.",
				Lesson: "A wallet that can't be loaded is not empty.",
			}, true
		default:
			return story.Failure{
				Misconception: "saving-is-enough", Happened: n.name + " never called Load.",
				Lesson: "A new activation starts with nothing in memory, whatever is in the store.",
			}, true
		}
	}
	if o := w.overwrite; o != nil && (w.forced == nil || w.forced.revision != o.revision) {
		return o.explain(), true
	}
	if f, found = w.whyTorn(); found || w.forced == nil {
		return f, found
	}
	return story.Failure{
		Misconception: "a-failed-save-needs-a-new-version",
		Happened: fmt.Sprintf("After a Save had failed, %s saved again, and replaced %s with %s.",
			w.forced.by, show(w.forced.stored), show(w.forced.next)),
		Lesson: "Accept doesn't allow the state in the first Save, but it allowed the second. " +
			"A second Save must build on everything in the stored state, not only on what Accept compares.",
	}, true
}

// whyTorn explains a deposit that was interrupted between two saves, and whose retry saved nothing.
func (w *world) whyTorn() (story.Failure, bool) {
	for _, a := range w.attempts {
		if a.heldBefore != beforeSave || a.written == 0 || a.err == nil {
			continue
		}
		all := w.attemptsAt(a.ID)
		if retry := all[len(all)-1]; retry != a && retry.written == 0 {
			return story.Failure{
				Misconception: "the-id-is-saved-first",
				Happened: fmt.Sprintf("%s was interrupted between two saves for %s, and %s acknowledged the retry without saving it.",
					a.node.name, a.ID, retry.node.name),
				Lesson: "The first save was enough to make the retry look like a duplicate, but not to put the money in the balance.",
			}, true
		}
	}
	return story.Failure{}, false
}

func (o overwrite) explain() story.Failure {
	f := story.Failure{Happened: fmt.Sprintf("%s replaced %s, which it had never loaded, with %s.", o.by, show(o.stored), show(o.next))}
	switch {
	case !accepts(o.stored, nil):
		const allowed = "Accept returned true for these two states, although the second doesn't build on the first. "
		f.Misconception = "larger-is-newer"
		f.Lesson = allowed + "Accept needs proof that the member has seen the stored state, and a larger or later value is no proof."
		if accepts(o.next, o.stored) {
			f.Misconception, f.Lesson = "equal-is-new-enough", allowed+"It returns true for them in the opposite order too."
		}
	case o.reloaded:
		f.Misconception = "looks-before-saving"
		f.Lesson = "Deposit did call Load, but the member was paused after that. A pause can follow any check that a member makes."
	default:
		f.Misconception = "a-replaced-member-is-gone"
		f.Lesson = "The lease kept " + o.by + " from beginning another deposit, but not from finishing this one. " +
			"It can't tell that it was paused."
	}
	return f
}

func (w *world) whyDoubled(excess int64) (story.Failure, bool) {
	for _, a := range w.attempts {
		saved := slices.DeleteFunc(w.attemptsAt(a.ID), func(a *attempt) bool { return a.applied == 0 })
		if len(saved) == 1 && saved[0].reapplied && saved[0].written > 1 {
			saved = append(saved, saved[0])
		}
		if len(saved) < 2 || a.Amount != excess {
			continue
		}
		slices.SortFunc(saved, func(a, b *attempt) int { return cmp.Compare(a.revision, b.revision) })
		f := w.doubled
		if saved[1].reapplied {
			f = story.Failure{
				Misconception: "a-reload-has-no-duplicates",
				Lesson: saved[1].node.name + " called Load after its Save had failed, and added the deposit to a state " +
					"that already had it. A check for a duplicate holds only for the state that was checked.",
			}
		}
		f.Happened = fmt.Sprintf("%s was saved by %s, and then saved again by %s.", a.ID, saved[0].node.name, saved[1].node.name)
		for i, e := range w.entries {
			if call := e.event.Call; e.event.Lane == "client" && (call == saved[0].call || call == saved[1].call) {
				w.entries[i].event.Step, w.entries[i].event.Again = 1, call == saved[1].call
				w.entries[i].event.Cause = call == saved[1].call && w.overwrite == nil
			}
		}
		return f, true
	}
	return story.Failure{}, false
}

// whyRefused returns the failure for a deposit whose last attempt a has failed.
func (w *world) whyRefused(a *attempt) story.Failure {
	f := story.Failure{
		Happened:  fmt.Sprintf("%s failed %d times in a row, the last time without any fault.", a.ID, maxAttempts),
		Got:       a.err,
		Want:      "an acknowledgment",
		Otherwise: "Once the faults are over, every deposit must be acknowledged, even one that is already in the balance.",
	}
	if !errors.Is(a.err, wallet.ErrRejected) {
		return f.If(false)
	}
	last, _ := w.store.last(func(write) bool { return true })
	f.Misconception, f.Lesson, f.Otherwise = "the-store-counts", w.rejection(), w.rejection()
	return f.If(!last.accepted && !last.stale)
}

// rejection describes the latest write if the store rejected it, and otherwise returns "".
func (w *world) rejection() string {
	last, ok := w.store.last(func(write) bool { return true })
	if !ok || last.accepted {
		return ""
	}
	text := fmt.Sprintf("Accept returned false when stored was %s and next was %s.", show(last.stored), show(last.next))
	if last.stale {
		return text + " " + last.by + " had never loaded that stored state."
	}
	return text + " No other member had saved since the last Load or Save of " + last.by + "."
}

// unexported returns the name of a field of State that JSON omits, or "".
func unexported() string {
	if _, custom := any(wallet.State{}).(interface{ MarshalJSON() ([]byte, error) }); custom {
		return ""
	}
	for field := range reflect.TypeFor[wallet.State]().Fields() {
		if !field.IsExported() && !field.Anonymous {
			return field.Name
		}
	}
	return ""
}
