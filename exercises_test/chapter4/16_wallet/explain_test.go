package wallet_test

import (
	"cmp"
	"errors"
	"fmt"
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
	if got > w.total {
		f, found = w.whyDoubled(got - w.total)
	}
	if !found {
		f = story.Failure{Lesson: invariant + " Follow the stored state through the trace.", Otherwise: invariant}
	}
	if omitted := omittedField(); omitted != "" && (!found || got > w.total || w.overwrite != nil) {
		f.Misconception, f.Lesson = "every-field-is-stored", omitted+" "+f.Lesson
	}
	f.Happened = fmt.Sprintf("The audit found a balance of %d, but the acknowledged deposits add up to %d. %s", got, w.total, f.Happened)
	return f
}

func (w *world) whyLost() (f story.Failure, found bool) {
	if i := slices.IndexFunc(w.attempts, func(a *attempt) bool { return a.unsaved != "" }); i >= 0 {
		a := w.attempts[i]
		switch {
		case a.unsaved == neverSaved && w.looksLikeRetry(a):
			f = story.Failure{
				Misconception: "similar-ids-are-the-same",
				Lesson: fmt.Sprintf("Your wallet saves other deposits, but didn't save %s even the first time. Check whether it mistook "+
					"%[1]s for a retry: only exactly the same ID is one. IDs can contain any character, and come in no order.",
					showID(a.ID)),
			}
		case a.unsaved == neverSaved:
			f.Lesson = "A member's memory ends with the member. An acknowledgment promises that the deposit outlives it."
		case a.unsaved == stillSaving:
			f = story.Failure{Misconception: "saves-in-the-background", Lesson: "A crash also ends the writes that are still on their way."}
		default:
			f = story.Failure{
				Misconception: "a-save-always-works",
				Lesson:        "The client stops retrying once a deposit is acknowledged, so return nil only if this very deposit is in the store.",
			}
		}
		f.Happened = fmt.Sprintf("%s acknowledged %s %s.", a.node.name, showID(a.ID), a.unsaved)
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
		w.highlight(o)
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

// looksLikeRetry reports whether the first attempt at a's deposit succeeded without a Save, and got the same balance as an earlier
// deposit that was saved. Its reply may have been lost.
func (w *world) looksLikeRetry(a *attempt) bool {
	first := w.attemptsAt(a.ID)[0]
	hasSameBalance := func(other *attempt) bool { return other.written > 0 && other.balance == first.balance }
	return first.err == nil && first.saves == 0 && slices.ContainsFunc(w.attempts[:first.call-1], hasSameBalance)
}

// highlight makes the steps of o the key steps of the trace, and ends the report's table with them.
func (w *world) highlight(o *overwrite) {
	for i, name := range []string{"Load", "Lost write", "Overwrite"} {
		if e := &w.entries[o.steps[i]].event; e.Lane == "store" || e.To == "store" {
			e.Key = name
		}
	}
	for i := o.steps[2] + 1; i < len(w.entries); i++ {
		w.entries[i].row = ""
	}
}

// whyTorn explains a deposit that was interrupted between two saves, and whose retry saved nothing.
func (w *world) whyTorn() (story.Failure, bool) {
	for _, a := range w.attempts {
		if a.heldBefore != beforeSave && !a.timedOut || a.written == 0 || a.err == nil {
			continue
		}
		all := w.attemptsAt(a.ID)
		if retry := all[len(all)-1]; retry != a && retry.written == 0 {
			return story.Failure{
				Misconception: "the-id-is-saved-first",
				Happened: fmt.Sprintf("%s was interrupted after a save for %s, and %s acknowledged the retry without saving it.",
					a.node.name, showID(a.ID), retry.node.name),
				Lesson: "The first save was enough to make the retry look like a duplicate, but not to put the money in the balance.",
			}, true
		}
	}
	return story.Failure{}, false
}

func (o overwrite) explain() story.Failure {
	const allowed = "Accept returned true for these two states, although the second doesn't build on the first."
	f := story.Failure{Happened: fmt.Sprintf("%s replaced %s, which it had never loaded, with %s.", o.by, show(o.stored), show(o.next))}
	switch {
	case o.by > o.over && o.isFenced():
		f.Misconception = "the-new-owner-is-up-to-date"
		f.Happened = fmt.Sprintf("%s, the old owner, saved after %s had loaded. %s", o.over, o.by, f.Happened)
		f.Lesson = "Accept lets a newer owner overwrite a state that it has not seen. A token or a timestamp stops the old owner only " +
			"once it is in the store, so Accept must also check which state the new owner's first Save builds on."
	case !accepts(o.stored, nil):
		f.Misconception = "larger-is-newer"
		f.Lesson = allowed + " Accept needs proof that the member has seen the stored state, and a larger or later value is no proof."
		if accepts(o.next, o.stored) {
			f.Misconception, f.Lesson = "equal-is-new-enough", allowed+" It returns true for them in the opposite order too."
		}
	case !o.isUnchecked():
		f.Lesson = allowed // Accept checks something, but the run doesn't show what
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

// isUnchecked reports whether Accept allows every pair that can be formed from the two states and the zero State.
func (o overwrite) isUnchecked() bool {
	states := [][]byte{nil, o.stored, o.next}
	for _, stored := range states {
		if slices.ContainsFunc(states, func(next []byte) bool { return !accepts(stored, next) }) {
			return false
		}
	}
	return true
}

// isFenced reports whether Accept ranks the two writes by their owners: it would have rejected them in the opposite order,
// and it doesn't just prefer the larger balance.
func (o overwrite) isFenced() bool {
	stored, _ := decode(o.stored)
	next, _ := decode(o.next)
	stored.Balance, next.Balance = 0, 0
	return wallet.Accept(stored, next) && !wallet.Accept(next, stored)
}

func (w *world) whyDoubled(excess int64) (story.Failure, bool) {
	for _, a := range w.attempts {
		saved := slices.DeleteFunc(w.attemptsAt(a.ID), func(a *attempt) bool { return a.applied == 0 })
		if len(saved) == 1 && (saved[0].reapplied || saved[0].timedOut) && saved[0].written > 1 {
			saved = append(saved, saved[0])
		}
		if len(saved) < 2 || a.Amount != excess {
			continue
		}
		slices.SortFunc(saved, func(a, b *attempt) int { return cmp.Compare(a.revision, b.revision) })
		f := cmp.Or(w.doubled, whySavedTwice(saved[0], saved[1]))
		if saved[1].reapplied {
			f = story.Failure{
				Misconception: "a-reload-has-no-duplicates",
				Lesson: saved[1].node.name + " called Load after its Save had failed, and added the deposit to a state " +
					"that already had it. A check for a duplicate holds only for the state that was checked.",
			}
		}
		f.Happened = fmt.Sprintf("%s was saved by %s, and then saved again by %s.", showID(a.ID), saved[0].node.name, saved[1].node.name)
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

// whySavedTwice returns the lesson for a deposit that two attempts have added, in this order.
func whySavedTwice(first, second *attempt) story.Failure {
	switch {
	case second.call < first.call:
		return story.Failure{Lesson: "A member that resumes may hold a deposit that its successor has already applied."}
	case first.written > 0 && first.written < second.written:
		return story.Failure{
			Misconception: "two-saves-are-one",
			Lesson: "Your wallet recognizes a retry if the first attempt got to its end, " +
				"but not if it was interrupted after only some of its writes.",
		}
	case first.timedOut:
		return story.Failure{Lesson: "A Save that returns an error may have been applied."}
	}
	return story.Failure{Lesson: "The state that the first attempt saved didn't make the second look like a duplicate."}
}

// whyMisreported returns the failure for a reply with an impossible balance, in a run that lost no money.
func (w *world) whyMisreported() story.Failure {
	a := w.misreported
	return story.Failure{
		Misconception: "a-duplicate-needs-no-balance",
		Happened: fmt.Sprintf("The money is safe, but %s answered %s with a balance of %d, which the wallet never had after that deposit.",
			a.node.name, showID(a.ID), a.balance),
		Lesson: "The client may never have seen the first reply, so it relies on the reply to its retry. " +
			"Return the current balance, or the one in the first reply.",
		Otherwise: "Deposit must return a balance that includes the deposit, and all that were acknowledged before it was sent.",
	}.If(len(w.attemptsAt(a.ID)) != 1 && a.written == 0)
}

// whyRefused returns the failure for a deposit whose last attempt a has failed.
func (w *world) whyRefused(a *attempt) story.Failure {
	f := story.Failure{
		Happened:  fmt.Sprintf("%s failed %d times in a row, the last time without any fault.", showID(a.ID), maxAttempts),
		Got:       a.err,
		Want:      "an acknowledgment",
		Otherwise: "Once the faults are over, every deposit must be acknowledged, even one that is already in the balance.",
	}
	if a.Amount == 0 && !w.disturbed && w.total > 0 {
		f.Misconception = "every-deposit-adds-money"
		f.Lesson = "Your wallet acknowledges other deposits, but not one of 0, which is valid too. " + w.rejection()
		return f
	}
	if !errors.Is(a.err, wallet.ErrRejected) {
		return f.If(false)
	}
	last, _ := w.store.last(func(write) bool { return true })
	if omitted := omittedField(); omitted != "" && !last.stale {
		f.Misconception, f.Lesson = "accept-sees-every-field", omitted+" Accept always sees its zero value. "+w.rejection()
		return f
	}
	f.Misconception, f.Lesson, f.Otherwise = "the-store-counts", w.rejection(), w.rejection()
	return f.If(!last.accepted && !last.stale)
}

// whyStuck returns the failure for an attempt that doesn't return.
func (w *world) whyStuck(a *attempt) story.Failure {
	f := story.Failure{Happened: fmt.Sprintf("On %s, %s had not returned after %v.", a.node.name, showID(a.ID), patience)}
	if rejection := w.rejection(); rejection != "" {
		f.Lesson = rejection + " Repeating a rejected Save changes nothing. Return the error, or start over from Load."
	}
	return f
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
