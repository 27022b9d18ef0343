package model_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// A trial records the real run of one history. It is safe for concurrent use.
type trial struct {
	*history
	lab *lab
	id  cluster.Identity

	mu        sync.Mutex
	schedule  []event
	got       outcome
	answers   [maxMessages][]answer
	runs      [maxMessages]int
	ended     [maxMessages][2]int
	saves     []saveID  // since the history began
	faultEnds time.Time // for the save that the fault affects
	unsaved   int       // steps that have made a change since the last save
	shared    bool      // some transaction held the changes of several steps
}

// update calls f while holding the lock.
func (t *trial) update(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f()
}

// record appends e to the schedule, and saw to the outcome.
func (t *trial) record(e event, saw string) {
	t.update(func() {
		if t.schedule = append(t.schedule, e); saw != "" {
			t.got.saw += " " + saw
		}
		if e.what == stepEnds && t.messages[e.message].steps[e.step].change != "" {
			t.unsaved++
		}
	})
}

func (t *trial) nextRun(i int) (run int) {
	t.update(func() { t.runs[i]++; run = t.runs[i] })
	return run
}

func (t *trial) currentRun(i int) (run int) {
	t.update(func() { run = t.runs[i] })
	return run
}

// nextEnd returns how step n of message i ends this time.
func (t *trial) nextEnd(i, n int) (end word) {
	t.update(func() { end = t.messages[i].endAfter(n, t.ended[i][n]); t.ended[i][n]++ })
	return end
}

// charged counts a nested call of message i if the card executed it, which a new serial number shows.
func (t *trial) charged(i, serial int, err error) {
	if _, repeated := t.lab.serials.LoadOrStore(serial, true); !repeated && err == nil {
		t.update(func() { t.got.results[i].charges++ })
	}
}

// answered is the counterpart of model.answered.
func (t *trial) answered() string {
	text := "answered="
	t.update(func() {
		for i, answers := range t.answers {
			if slices.ContainsFunc(answers, answer.isPlain) {
				text += string(rune('a' + i))
			}
		}
	})
	return text
}

// sink returns the identity that the handlers post to. It is never activated.
func (t *trial) sink() cluster.Identity {
	return cluster.Identity{Kind: "sender", Identity: "sink-" + t.id.Identity}
}

// classify returns the answer that a request's result stands for.
func classify(reply any, err error) answer {
	_, panicked := errors.AsType[*actor.PanicError](err)
	_, replied := errors.AsType[*actor.ReplyError](err)
	switch ledger, _ := reply.(*Ledger); {
	case err == nil && ledger != nil:
		return ledger.answer()
	case panicked:
		return panicError
	case errors.Is(err, cluster.ErrKeyReused):
		return keyReused
	case errors.Is(err, actor.ErrUnknownOutcome):
		return unknown
	case errors.Is(err, state.ErrRefused):
		return refused
	case errors.Is(err, actor.ErrNotDelivered):
		return notDelivered
	case replied:
		return ordinaryError
	}
	return answer(fmt.Sprintf("[%v, %v]", reply, err))
}

// verdict returns "" if the model allows the outcome, and a report otherwise.
func (t *trial) verdict() string {
	var allowed []string
	var violation string
	for want := range outcomes(t.history, t.schedule) {
		switch {
		case want == t.got:
			return ""
		case want.violation != "":
			violation = max(violation, want.violation) // the one that gets furthest
		case !slices.Contains(allowed, want.String()):
			allowed = append(allowed, want.String())
		}
	}
	if len(allowed) == 0 {
		allowed = []string{violation}
	}
	return fmt.Sprintf("%v\n order: %v\n   got: %v\n  want: %s\n rerun: HISTORY='%[1]v' go test -run '^TestHistories$' -v",
		t.history, t.schedule, t.got, strings.Join(allowed[:min(len(allowed), 4)], "\n    or: "))
}
