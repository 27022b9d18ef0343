package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
)

const (
	maxTargets = 10 // different calls in one situation
	maxRepeats = 2  // a call that is made more often in one situation is a loop, and only its first round is a target
)

// sweep plays the trials that the selection names, or that begin with one of its names, and returns them. It first surveys which calls
// the member makes in each situation.
func (l *lab) sweep(ctx context.Context, selection []string) []*trial {
	selects := func(name string) bool {
		return slices.ContainsFunc(selection, func(s string) bool { return strings.HasPrefix(name+".", s+".") })
	}
	var first []*trial
	for _, name := range append(slices.Clip(selection), l.Previous) {
		if t := trialNamed(name); t != nil && selects(name) && !slices.ContainsFunc(first, t.sameAs) {
			first = append(first, t)
		}
	}
	calls := make([][]call, len(situations))
	for i, s := range situations {
		if survey := s.survey(&calls[i]); selects(survey.Name) {
			first = append(first, survey)
		}
	}
	if !l.scheduler.playAll(ctx, "Preparing the sweep", first) {
		return first
	}
	rest := fixedTrials()
	for i, s := range situations {
		rest = append(rest, s.trials(calls[i])...)
	}
	rest = slices.DeleteFunc(rest, func(t *trial) bool { return !selects(t.Name) || slices.ContainsFunc(first, t.sameAs) })
	l.scheduler.playAll(ctx, "Sweep", rest)
	return append(first, rest...)
}

func sweepTrial(story string, script func(*world), name ...string) *trial {
	full := scratch.Sweep + "." + strings.Join(name, ".")
	return &trial{script: script, Name: full, Stage: len(scratch.Stages), Story: story}
}

// fixedTrials returns the trials that don't depend on the member's calls.
func fixedTrials() []*trial {
	trials := slices.Concat(clientTrials(), historyTrials())
	for _, r := range roles {
		for _, m := range r.mishaps {
			script := func(w *world) { w.verify(r.suffer(w, m), nil) }
			trials = append(trials, sweepTrial(fmt.Sprintf(m.story, r.subject), script, r.name, m.name))
		}
	}
	return trials
}

// historyTrials returns takeovers between members with another past.
func historyTrials() []*trial {
	after := func(h history, script func(*world)) func(*world) {
		return func(w *world) {
			w.history = h
			script(w)
		}
	}
	prompt := func(w *world) {
		old, _ := w.beginPair()
		w.replacePromptly(old)
	}
	const again = "A member takes over for the second time"
	return []*trial{
		sweepTrial(again+", and the client reads from the old owner.", after(swapped, prompt), "second-term", "wait"),
		sweepTrial(again+", during the old owner's last deposits.",
			after(swapped, lastDeposits{slow: write}.script), "second-term", "fence"),
		sweepTrial(again+", and only then gets an answer from its first term.", answerFromAnEarlierTerm, "second-term", "late-answer"),
		sweepTrial("An owner gets its very first requests while it is being replaced.",
			after(unused, lastDeposits{slow: read | write}.script), "owner", "unused"),
		sweepTrial("Every call of every member fails for over half a minute.", longOutage, "all", "outage"),
	}
}

// answerFromAnEarlierTerm holds the answer to a fence until its member has lost the wallet and won it again.
func answerFromAnEarlierTerm(w *world) {
	m, other := w.beginPair()
	t := &trap{kind: write, fault: lostAnswer, exceptLocks: true}
	w.breakDeposit(m, lostRequest, t) // which makes most members load and fence again
	w.prompt(m, w.measured().span(), t.caught.Load)
	w.disarm(m)
	w.isolate(m, all)
	w.deposit(d100)
	w.kill(other)
	w.reconnect(m)
	sleep(w.ctx, w.measured().span())
	w.release(t)
	w.read()
}

// survey returns a trial that plays s without a fault, and stores the member's calls.
func (s situation) survey(calls *[]call) *trial {
	return sweepTrial(s.story, func(w *world) {
		t := new(trap)
		s.play(w, t)
		*calls = t.calls()
	}, s.name)
}

// trials returns a trial for each fault of each different call.
func (s situation) trials(calls []call) (trials []*trial) {
	total, earlier, targets := map[string]int{}, map[string]int{}, 0
	for _, c := range calls {
		total[c.shape]++
	}
	for _, c := range calls {
		skip := earlier[c.shape]
		earlier[c.shape]++
		if inLoop := total[c.shape] > maxRepeats; skip > 0 && inLoop || targets == maxTargets {
			continue
		}
		targets++
		for _, f := range s.faults {
			if !f.writesOnly || c.kind&write != 0 {
				trials = append(trials, s.trial(c.shape, skip, f))
			}
		}
	}
	return trials
}

func (s situation) trial(shape string, skip int, f fault) *trial {
	target, subject := shape, fmt.Sprintf("Its call %q", strings.ReplaceAll(shape, "-", " "))
	if skip > 0 {
		target, subject = shape+strconv.Itoa(skip+1), strings.Replace(subject, "Its", "Its second", 1)
	}
	return sweepTrial(s.story+" "+fmt.Sprintf(f.story, subject), func(w *world) {
		t := &trap{fault: f, kind: all, shape: shape, skip: skip}
		if m := s.play(w, t); t.taken.Load() {
			w.verify(m.name, t)
		}
	}, s.name, target, f.name)
}

// trialNamed returns the trial with that name, or nil. It needs no survey, because the name includes the call.
func trialNamed(name string) *trial {
	trials := fixedTrials()
	if parts := strings.Split(name, "."); len(parts) == 4 {
		c := call{kind: write, shape: strings.TrimRight(parts[2], "0123456789")}
		for _, s := range situations {
			trials = append(trials, s.trials(slices.Repeat([]call{c}, maxRepeats))...)
		}
	}
	if i := slices.IndexFunc(trials, func(t *trial) bool { return t.Name == name }); i >= 0 {
		return trials[i]
	}
	return nil
}

// isInSweep reports whether name selects any trials.
func isInSweep(name string) bool {
	return trialNamed(name) != nil ||
		slices.ContainsFunc(situations, func(s situation) bool { return s.survey(nil).Name == name }) ||
		slices.ContainsFunc(fixedTrials(), func(t *trial) bool { return strings.HasPrefix(t.Name, name+".") })
}

// verify looks for the damage that a fault has done. It uses every member, then makes the named one serve, and finally asks a new one what
// has been saved. The trap may be nil.
func (w *world) verify(name string, t *trap) {
	for _, m := range without(w.running(), w.live()...) {
		w.reconnect(m)
	}
	w.press(w.measured().span())
	w.read()
	pending := w.ledger.pending()
	for _, d := range pending[:min(len(pending), 2)] {
		w.deposit(d)
	}
	for _, m := range w.running() {
		if m.name != name {
			w.isolate(m, all)
		}
	}
	w.read()
	w.deposit(w.newDeposit())
	if t != nil && t.releasedLast {
		w.release(t)
	}
	w.restart(1)
	w.deposit(d1)
	w.read()
}
