package wiring_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	wiring "github.com/protocluster/workshop/chapters/chapter4/20_wiring"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// The other tests give an example of each rule. These try each rule with everything in pool_test.go, and run once the others pass.

// An event is the outcome of a step, and what happens around it.
type event struct {
	before  []outcome // of the call's earlier steps
	outcome outcome
	change  *situation    // takes effect during the step, unless it is nil
	timeout time.Duration // of the call
	givesUp bool          // during the next pause
}

// eventsOf returns an event for each of outcomes in each situation, after an earlier attempt, and with each way to give up.
func eventsOf(before []outcome, outcomes []outcome) (events []event) {
	for _, o := range outcomes {
		late := o
		late.givesUp = true
		events = append(events,
			event{before: before, outcome: o},
			event{before: append([]outcome{found, stopped}, before...), outcome: o},
			event{before: before, outcome: late},
			event{before: before, outcome: o, givesUp: true},
			event{before: before, outcome: o, timeout: shortestPause / 2})
	}
	for _, o := range outcomes {
		for _, s := range laterSituations {
			events = append(events, event{before: before, outcome: o, change: &s})
		}
	}
	return events
}

// play makes a call that has the event, and lets any later attempt succeed.
func (p *puppet) play(e event) {
	c := p.call(e.timeout)
	p.answer(c, e.before...)
	p.awaitStep(c)
	if e.change != nil {
		p.enter(*e.change)
	}

	p.answer(c, e.outcome)
	if e.givesUp {
		p.giveUp(c)
	}
	p.answer(c, found, hello)
	p.advance(longestPause + time.Millisecond)
}

func failures(errs []error) (outcomes []outcome) {
	for _, err := range errs {
		outcomes = append(outcomes, outcome{err: err})
	}
	return outcomes
}

func TestCall_ReportsEveryUnknownOutcome(t *testing.T) {
	story.Sequential(t)
	const claim = "Unless the error of Send wraps ErrNotDelivered, the outcome is unknown, whatever else the member knows."
	onPuppets(t, claim, eventsOf([]outcome{found}, failures(doubtful)), (*puppet).play)
}

func TestCall_RetriesEveryUndeliveredMessage(t *testing.T) {
	story.Sequential(t)
	const claim = "If the error of Send wraps ErrNotDelivered, the call starts over, whatever else the error says."
	onPuppets(t, claim, eventsOf([]outcome{found}, failures(undeliverable)), (*puppet).play)
}

func TestCall_RetriesEveryFailedLookup(t *testing.T) {
	story.Sequential(t)
	onPuppets(t, "Whatever the error of Locate is, the call starts over.", eventsOf(nil, failures(anyError)), (*puppet).play)
}

func TestCall_GoesOnlyByTheRefusal(t *testing.T) {
	story.Sequential(t)
	var replies []outcome
	for _, text := range texts {
		for _, reply := range []wiring.Reply{{Message: text}, {Refusal: text}, {Refusal: "moved", Message: text}} {
			replies = append(replies, outcome{reply: reply})
		}
	}
	onPuppets(t, "A call starts over exactly if the reply has a Refusal.", eventsOf([]outcome{found}, replies), (*puppet).play)
}

func TestCall_BeginsInAnySituation(t *testing.T) {
	story.Sequential(t)
	onPuppets(t, "A call goes only by Hosts, the epoch and its context.", situations, func(p *puppet, s situation) {
		p.locked(func() { p.epoch = 0 }) // so that the next view is the first
		p.enter(s)
		p.call(-1)
		p.answer(p.call(time.Minute), found, hello)
		p.wait(time.Minute)
	})
}

func TestMember_RefusesForAnyReason(t *testing.T) {
	story.Sequential(t)
	onPuppets(t, "Whatever the error of Placement or the gate is, the actor doesn't run.", anyError, func(p *puppet, reason error) {
		for _, m := range []method{check, start, receive} {
			for _, o := range []obstacle{ownerless, gateClosed, expired} {
				p.try(trial{method: m, id: user(1), before: none, after: none})
				p.try(trial{method: m, id: user(1), before: o, after: o, reason: reason})
			}
		}
	})
}

func TestMember_ReturnsAnyResult(t *testing.T) {
	story.Sequential(t)
	var trials []trial
	for _, m := range []method{start, receive} {
		for _, o := range obstacles {
			trials = append(trials, trial{method: m, after: o}, trial{method: m, after: o, takes: time.Hour})
		}
		trials = append(trials, trial{method: m, after: none, isLeaving: true})
	}
	for _, err := range anyError {
		trials = append(trials, trial{method: start, after: none, startErr: err})
	}
	for _, text := range texts {
		trials = append(trials, trial{method: receive, after: none, reply: text})
	}

	onPuppets(t, "If the three parts agree, the actor runs once, and its result is returned.", trials, func(p *puppet, t trial) {
		t.id, t.before = user(1), none
		p.try(t)
	})
}

func TestReceive_PanicIsNoRefusal(t *testing.T) {
	story.Sequential(t)
	s := story.Begin(t, "An actor that panics may have handled its message, so Receive returns no error.")
	var err error
	func() {
		defer func() { _ = recover() }() // the panic is the test's own
		_, err = wiring.New(echo{}).Receive(user(1), func() string { panic("the actor has paid, and then panics") })
	}()
	s.Need(s.Did("Receive(user/1), whose actor panics", err), story.Failure{
		Happened: "Receive turned a panic into an error.",
		Lesson:   "An error from Receive becomes a refusal, so the caller would send the message again. Don't recover.",
		Read:     beforeEvery,
	})
}

// A slowEcho is an echo whose Send waits until it is released.
type slowEcho struct {
	echo
	sends   atomic.Int64
	release chan struct{}
}

func (e *slowEcho) Send(ctx context.Context, to *actor.PID, message string) (wiring.Reply, error) {
	e.sends.Add(1)
	<-e.release
	return e.echo.Send(ctx, to, message)
}

func TestCall_IsIndependentOfOthers(t *testing.T) {
	story.Sequential(t)
	story.Bubble(t, "Each call sends its own message, unchanged and without waiting for another.", func(t *testing.T, s *story.Story) {
		node := &slowEcho{release: make(chan struct{})}
		release := sync.OnceFunc(func() { close(node.release) })
		t.Cleanup(release)
		m := wiring.New(node)

		errs := make([]error, 1100)
		var calls sync.WaitGroup
		begin := func(i int) {
			message := texts[i/2%len(texts)] // twice in a row
			calls.Go(func() {
				reply, err := m.Call(t.Context(), user(1), message)
				if errs[i] = err; err == nil && reply != message {
					errs[i] = fmt.Errorf("the actor got %q instead of %q", reply, message)
				}
			})
		}

		f := story.Failure{Lesson: "Calls share nothing, even if their messages are equal. An empty message is one too.", Read: "one-attempt"}
		begun := 0
		for _, total := range []int{3, len(errs)} {
			for ; begun < total; begun++ {
				begin(begun)
			}
			s.Note("", "%d calls to user/1 are in progress, and the actor has not replied yet", total)
			f.Happened = fmt.Sprintf("%d calls were in progress, but not all of them had called Send.", total)
			if total < len(errs) {
				s.Settle(f) // which notices a mutex, but is slow with many goroutines
			}
			story.Advance(time.Millisecond)
			if sent := node.sends.Load(); sent != int64(total) {
				f.Got, f.Want = sent, total
				s.Fatal(f)
			}
		}

		release()
		calls.Wait()
		f.Happened = "A call failed, although nothing was in the way."
		s.Need(errors.Join(errs...), f)
	})
}
