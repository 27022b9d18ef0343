package main

import (
	"bytes"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/protocluster/workshop/cmd/internal/gen/userpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// loaded returns a load with replies from the given number of users per member. One of
// them is user123.
func loaded(hosts map[string]int) *load {
	l := &load{answers: make(map[cluster.Identity]answer), failed: map[string]int{"not executed": 2, "outcome unknown": 1}, answered: 7}
	n := 0
	for member, users := range hosts {
		for range users {
			id := cluster.Identity{Kind: "user", Identity: strings.Repeat("x", n+1)}
			if n == 0 {
				id = user123
			}
			n++
			l.answers[id] = answer{Visited: &userpb.Visited{Member: member}}
		}
	}
	return l
}

func TestBoard_ChartShowsUsersPerMember(t *testing.T) {
	b := &board{load: loaded(map[string]int{"m1": 50})}
	b.add(&member{name: "m1", address: "127.0.0.1:40001"})
	b.add(&member{name: "m2", address: "127.0.0.1:40002"})
	b.mark("m2", "killed")
	chart := b.chart()
	for _, want := range []string{
		"m1  127.0.0.1:40001  50 users " + strings.Repeat("█", barWidth) + " ← user/123",
		"m2  127.0.0.1:40002   0 users " + strings.Repeat(" ", barWidth) + " killed",
		"7 visits succeeded, 3 failed (2 not executed, 1 outcome unknown)",
	} {
		if !strings.Contains(chart, want) {
			t.Errorf("the chart does not contain %q:\n%s", want, chart)
		}
	}
	for line := range strings.Lines(chart) {
		if n := utf8.RuneCountInString(line); n > 80 {
			t.Errorf("line has %d columns, want at most 80: %q", n, line)
		}
	}
}

func TestBoard_PrintsPlainTextWithoutTerminal(t *testing.T) {
	var out bytes.Buffer
	b := &board{out: &out, start: time.Now(), load: loaded(map[string]int{"m1": 1})}
	b.logf("m1 is up")
	b.snapshot()
	if strings.Contains(out.String(), "\x1b") {
		t.Errorf("plain output has escape sequences: %q", out.String())
	}
	if !strings.Contains(out.String(), "m1 is up\n") || !strings.Contains(out.String(), "visits succeeded") {
		t.Errorf("plain output is missing the log or the chart: %q", out.String())
	}
}

func TestBoard_RedrawsChartInPlace(t *testing.T) {
	var out bytes.Buffer
	b := &board{out: &out, live: true, start: time.Now(), load: loaded(map[string]int{"m1": 1})}
	b.logf("first")
	lines := strings.Count(b.chart(), "\n")
	out.Reset()
	b.logf("second")
	if want := "\x1b[" + string(rune('0'+lines)) + "A\x1b[J"; !strings.HasPrefix(out.String(), want) {
		t.Errorf("the redraw begins with %q, want %q (cursor up %d lines)", out.String()[:8], want, lines)
	}
}

func TestMoved_ComparesActivations(t *testing.T) {
	at := func(member, activation string) state {
		return state{answers: map[cluster.Identity]answer{user123: {Visited: &userpb.Visited{Member: member, Activation: activation}}}}
	}
	if got := moved(at("m1", "a"), at("m1", "a")); len(got) != 0 {
		t.Errorf("moved = %v for the same activation, want none", got)
	}
	if got := moved(at("m1", "a"), at("m2", "b"))[user123]; got != [2]string{"m1", "m2"} {
		t.Errorf("moved = %v, want m1 to m2", got)
	}
	if got := moved(at("m1", "a"), at("m1", "b")); len(got) != 1 {
		t.Errorf("moved = %v for a new activation on the same member, want one entry", got)
	}
}
