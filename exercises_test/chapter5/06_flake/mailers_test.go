package flake_test

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	flake "github.com/protocluster/workshop/chapters/chapter5/06_flake"
	"github.com/protocluster/workshop/exercises_test/internal/judge"
)

// flaws selects the bugs to inject. The zero value is correct.
type flaws struct {
	losesTheFirst  bool          // drops the first letter published
	losesTheSecond bool          // drops the second letter published
	twice          time.Duration // delay before a duplicate; 1ns is effectively immediate
	forgetsAnn     bool          // ignores the first subscriber
	garbles        bool          // changes the text of the second letter
	forgetsBob     bool          // ignores the second subscriber
}

// mailer delivers each letter after the duration that delay returns.
type mailer struct {
	flaws
	delay func(letter int) time.Duration

	mu        sync.Mutex
	published int
	names     []string
	inboxes   map[string][]string
}

func (m *mailer) Subscribe(name string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.names = append(m.names, name)
}

func (m *mailer) Publish(letter string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := m.published
	m.published++
	if m.garbles && n == 1 {
		letter += "?"
	}
	for i, name := range m.names {
		if m.losesTheFirst && n == 0 || m.losesTheSecond && n == 1 || m.forgetsAnn && i == 0 || m.forgetsBob && i == 1 {
			continue
		}
		after := m.delay(n)
		time.AfterFunc(after, func() { m.deliver(name, letter) })
		if m.twice > 0 {
			time.AfterFunc(after+m.twice, func() { m.deliver(name, letter) })
		}
	}
}

func (m *mailer) deliver(name, letter string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.inboxes[name] = append(m.inboxes[name], letter)
}

func (m *mailer) Inbox(name string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.inboxes[name])
}

// more returns a letter's extra delay relative to the first letter. It keeps letters in
// order, and is capped so that any number of them arrive in time.
func more(letter int) time.Duration { return time.Duration(min(letter, 900)) * time.Microsecond }

// usual returns delays of 1 to 8ms, depending on the seed. Letters stay in order.
func usual(seed int) func(letter int) time.Duration {
	return func(letter int) time.Duration {
		return time.Duration(1+seed%7)*time.Millisecond + more(letter)
	}
}

// rare is like usual, except that the seeds in slow use the given delays.
func rare(slow map[int]time.Duration) func(seed int) func(letter int) time.Duration {
	return func(seed int) func(letter int) time.Duration {
		if d := slow[seed]; d > 0 {
			return steady(d)(seed)
		}
		return usual(seed)
	}
}

// steady returns the same delay in every run, so that catching a bug doesn't depend on
// luck.
func steady(d time.Duration) func(seed int) func(letter int) time.Duration {
	return func(int) func(letter int) time.Duration {
		return func(letter int) time.Duration { return d + more(letter) }
	}
}

// overtaking returns delays that make letters arrive in reverse order.
func overtaking(int) func(letter int) time.Duration {
	return func(letter int) time.Duration { return time.Duration(40-10*min(letter, 3)) * time.Millisecond }
}

// subject runs the learner's test in a bubble once per seed, stopping at the first
// failure.
func subject(name, does string, first, last int, f flaws, delay func(seed int) func(letter int) time.Duration) judge.Subject {
	return judge.Subject{Name: name, Does: does, Test: func(t *testing.T) {
		seed := first
		defer func() {
			if t.Failed() {
				t.Logf("failed in run %d", seed)
			}
		}()
		for ; seed <= last; seed++ {
			synctest.Test(t, func(t *testing.T) {
				flake.TestMailer(t, &mailer{flaws: f, delay: delay(seed), inboxes: map[string][]string{}})
			})
		}
	}}
}

var (
	quick          = steady(8 * time.Millisecond)
	losesTheFirst  = subject("loses-the-first", "loses its very first letter", 1, 1, flaws{losesTheFirst: true}, quick)
	losesTheSecond = subject("loses-the-second", "loses its second letter", 1, 1, flaws{losesTheSecond: true}, quick)
	twiceAtOnce    = subject("twice-at-once", "delivers each letter twice", 1, 1, flaws{twice: time.Nanosecond}, quick)
	twiceLater     = subject("twice-later", "delivers each letter again after 60ms", 1, 1, flaws{twice: 60 * time.Millisecond}, quick)
	forgetsBob     = subject("forgets-bob", "ignores its second subscriber", 1, 1, flaws{forgetsBob: true}, quick)
	forgetsAnn     = subject("forgets-ann", "ignores its first subscriber", 1, 1, flaws{forgetsAnn: true}, quick)
	garbles        = subject("garbles", "changes the text of a letter", 1, 1, flaws{garbles: true}, quick)
	late           = subject("late", "takes 63ms per letter", 1, 1, flaws{}, steady(63*time.Millisecond))
	barelyLate     = subject("barely-late", "takes 52.5ms per letter", 1, 1, flaws{}, steady(52500*time.Microsecond))
	anHourLater    = subject("an-hour-later", "delivers each letter again after an hour", 1, 1, flaws{twice: time.Hour}, quick)
)

func TestMain(m *testing.M) {
	judge.Main(m, []judge.Subject{
		subject("five-hundred-runs", "", 1, 500, flaws{}, rare(map[int]time.Duration{137: 12 * time.Millisecond, 301: 16 * time.Millisecond, 420: 14 * time.Millisecond})),
		subject("the-next-five-hundred", "", 501, 1000, flaws{}, rare(map[int]time.Duration{733: 49 * time.Millisecond})),
		subject("overtaking", "", 1, 5, flaws{}, overtaking),
		losesTheFirst, losesTheSecond, twiceAtOnce, twiceLater, forgetsAnn, forgetsBob, garbles, late, barelyLate, anHourLater,
	})
}
