package checker_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
)

const workers = 2

// A scenario builds the history of identity "x" in a Recorder. Times are in milliseconds.
type scenario struct{ *checker.Recorder }

// activation returns the named activation. The first letter of name is its token's
// counter.
func activation(name string) checker.Activation {
	return checker.Activation{Identity: "x", Name: name, Token: checker.Token{Epoch: 7, Counter: uint64(name[0])}, Process: "p" + name}
}

func ms(n int) time.Duration { return time.Duration(n) * time.Millisecond }

// enters records entries for a at the given times. The first is for its Started message.
func (s scenario) enters(a checker.Activation, at ...int) scenario {
	for i, at := range at {
		s.Enter(checker.Entry{Activation: a, At: ms(at), Number: uint64(i)})
	}
	return s
}

func (s scenario) exits(a checker.Activation, number uint64, at int) scenario {
	s.Exit(checker.Exit{Identity: a.Identity, Name: a.Name, Number: number, At: ms(at)})
	return s
}

func (s scenario) replies(a checker.Activation, sent, received int) scenario {
	s.Accept(checker.Reply{Activation: a, Sent: ms(sent), Received: ms(received)})
	return s
}

func (s scenario) pauses(process string, from, to int) scenario {
	s.Paused(checker.Pause{Process: process, From: ms(from), To: ms(to)})
	return s
}

func TestRecorder(t *testing.T) {
	a, b, c := activation("a"), activation("b"), activation("c")
	rows := []struct {
		name       string
		build      func(s scenario)
		want       string // the violated rules
		stragglers int
	}{
		{name: "nothing", build: func(scenario) {}},
		{name: "one after another", build: func(s scenario) {
			s.enters(a, 10, 20, 30).enters(b, 40, 50).enters(c, 60).replies(a, 25, 31).replies(b, 45, 70).replies(c, 61, 62)
		}},
		{name: "reported out of order", build: func(s scenario) {
			s.enters(c, 60).replies(b, 45, 70).enters(b, 40, 50).enters(a, 10, 20, 30).replies(a, 25, 31)
		}},
		{name: "handler still running", build: func(s scenario) {
			s.enters(a, 10, 20).enters(b, 40).exits(a, 1, 90)
		}},
		{name: "reply to an earlier request", build: func(s scenario) {
			s.enters(a, 10, 20).enters(b, 40).replies(a, 39, 50)
		}},
		{name: "message after another activation began", build: func(s scenario) {
			s.enters(a, 10, 20, 45).enters(b, 40)
		}, want: "overlap"},
		{name: "message after two other activations began", build: func(s scenario) {
			s.enters(a, 10, 20, 90).enters(b, 40, 50).enters(c, 60)
		}, want: "overlap, overlap"},
		{name: "message at the instant another activation began", build: func(s scenario) {
			s.enters(a, 10, 40).enters(b, 40)
		}, want: "overlap"},
		{name: "started at the same instant", build: func(s scenario) {
			s.enters(a, 40).enters(b, 40)
		}, want: "overlap"},
		{name: "lower token later", build: func(s scenario) {
			s.enters(b, 10, 20).enters(a, 40)
		}, want: "token order"},
		{name: "same token", build: func(s scenario) {
			twin := b
			twin.Name = "twin"
			s.enters(b, 10, 20).enters(twin, 40)
		}, want: "token order"},
		{name: "no token after a token", build: func(s scenario) {
			bare := activation("bare")
			bare.Token = checker.Token{}
			s.enters(a, 10).enters(bare, 40)
		}, want: "token order"},
		{name: "no tokens at all", build: func(s scenario) {
			bare, other := activation("bare"), activation("other")
			bare.Token, other.Token = checker.Token{}, checker.Token{}
			s.enters(bare, 10).enters(other, 40)
		}},
		{name: "token that changes", build: func(s scenario) {
			other := a
			other.Token.Epoch++
			s.enters(a, 10, 20).Enter(checker.Entry{Activation: other, At: ms(30), Number: 2})
		}, want: "one token"},
		{name: "token that changes in a reply", build: func(s scenario) {
			other := a
			other.Token.Epoch++
			s.enters(a, 10, 20).replies(other, 25, 31)
		}, want: "one token"},
		{name: "two messages at a time", build: func(s scenario) {
			s.enters(a, 10, 20, 30).exits(a, 1, 35)
		}, want: "one at a time"},
		{name: "the same message number twice", build: func(s scenario) {
			s.enters(a, 10, 20).Enter(checker.Entry{Activation: a, At: ms(30), Number: 1})
		}, want: "one at a time"},
		{name: "reply to a request made after another began", build: func(s scenario) {
			s.enters(a, 10, 20).enters(b, 40).replies(a, 41, 50)
		}, want: "stale reply"},
		{name: "reply from an unknown activation", build: func(s scenario) {
			s.enters(a, 10).replies(b, 41, 50)
		}, want: "unknown activation"},
		{name: "straggler", build: func(s scenario) {
			s.enters(a, 10, 20, 105).enters(b, 40).pauses("pa", 30, 100)
		}, stragglers: 1},
		{name: "straggler after two have begun", build: func(s scenario) {
			s.enters(a, 10, 20, 105).enters(b, 40).enters(c, 50).pauses("pa", 30, 100)
		}, stragglers: 1},
		{name: "straggling start", build: func(s scenario) {
			s.enters(a, 105).enters(b, 40, 110).pauses("pa", 30, 100).replies(b, 108, 111)
		}, stragglers: 1},
		{name: "straggling start followed by a message", build: func(s scenario) {
			s.enters(a, 105, 106).enters(b, 40).pauses("pa", 30, 100)
		}, want: "token order"},
		{name: "straggling start with a higher token", build: func(s scenario) {
			s.enters(b, 105).enters(a, 40, 110).pauses("pb", 30, 100)
		}, want: "overlap"},
		{name: "started late in a process that was not paused", build: func(s scenario) {
			s.enters(a, 105).enters(b, 40).pauses("pb", 30, 100)
		}, want: "token order"},
		{name: "second message after the pause", build: func(s scenario) {
			s.enters(a, 10, 20, 105, 106).enters(b, 40).pauses("pa", 30, 100)
		}, want: "overlap", stragglers: 1},
		{name: "message long after the pause", build: func(s scenario) {
			s.enters(a, 10, 20, 700).enters(b, 40).pauses("pa", 30, 100)
		}, want: "overlap"},
		{name: "message after a handler that was paused", build: func(s scenario) {
			s.enters(a, 10, 20, 105).exits(a, 1, 104).enters(b, 40).pauses("pa", 30, 100)
		}, want: "overlap"},
		{name: "message after another process was paused", build: func(s scenario) {
			s.enters(a, 10, 20, 105).enters(b, 40).pauses("pb", 30, 100)
		}, want: "overlap"},
		{name: "message after a pause that began too late", build: func(s scenario) {
			s.enters(a, 10, 20, 105).enters(b, 40).pauses("pa", 50, 100)
		}, want: "overlap"},
		{name: "message during a pause", build: func(s scenario) {
			s.enters(a, 10, 20, 90).enters(b, 40).pauses("pa", 30, 100)
		}, want: "overlap"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			s := scenario{checker.NewRecorder(workers)}
			row.build(s)
			result := s.Check()
			if got := rules(result); got != row.want {
				t.Errorf("violated rules = %q, want %q: %v", got, row.want, result.Violations)
			}
			if got := len(result.Stragglers); got != row.stragglers {
				t.Errorf("%d stragglers, want %d: %v", got, row.stragglers, result.Stragglers)
			}
		})
	}
}

func rules(v checker.Result) string {
	var rules []string
	for _, v := range v.Violations {
		rules = append(rules, string(v.Rule))
	}
	return strings.Join(rules, ", ")
}

func TestRecorder_ExcusesOneStragglerPerWorker(t *testing.T) {
	l := checker.NewRecorder(workers)
	for i := range workers + 1 {
		a, b := activation("a"), activation("b")
		a.Identity, b.Identity = fmt.Sprint(i), fmt.Sprint(i)
		a.Name, b.Name = fmt.Sprint("a", i), fmt.Sprint("b", i)
		scenario{l}.enters(a, 10, 20, 105).enters(b, 40)
	}
	scenario{l}.pauses("pa", 30, 100)
	result := l.Check()
	if len(result.Stragglers) != workers || rules(result) != "overlap" {
		t.Errorf("%d stragglers and %q, want %d and one overlap", len(result.Stragglers), rules(result), workers)
	}
}

func TestRecorder_CheckIsRepeatable(t *testing.T) {
	s := scenario{checker.NewRecorder(workers)}
	a, b := activation("a"), activation("b")
	s.enters(a, 10, 20).replies(a, 15, 21)
	if v := s.Check(); len(v.Violations) > 0 || v.Identities != 1 || v.Activations != 1 || v.Entries != 2 || v.Replies != 1 {
		t.Errorf("result = %+v, want one identity, one activation, two entries and one reply", v)
	}
	s.enters(b, 19)
	for range 2 {
		if got := rules(s.Check()); got != "overlap" {
			t.Errorf("violated rules = %q, want overlap", got)
		}
	}
}

func TestViolation_String(t *testing.T) {
	s := scenario{checker.NewRecorder(workers)}
	s.enters(activation("a"), 10, 45).enters(activation("b"), 40)
	want := "overlap of x at 45ms: message 1 of a in pa with token 7.97, 5ms after b in pb with token 7.98 had begun"
	if got := fmt.Sprint(s.Check().Violations); got != "["+want+"]" {
		t.Errorf("violations = %s, want [%s]", got, want)
	}
}

// A reply may be reported before the entry of the handler that sent it.
func TestRecorder_ReplyReportedBeforeEntry(t *testing.T) {
	l := checker.NewRecorder(1)
	a, b := activation("a"), activation("b")
	l.Accept(checker.Reply{Activation: a, Sent: ms(41), Received: ms(50)})
	if got := rules(l.Check()); got != "unknown activation" {
		t.Errorf("violated rules = %q, want unknown activation", got)
	}
	l.Enter(checker.Entry{Activation: a, At: ms(10)})
	l.Enter(checker.Entry{Activation: b, At: ms(40)})
	if got := rules(l.Check()); got != "stale reply" {
		t.Errorf("violated rules = %q, want stale reply", got)
	}
}
