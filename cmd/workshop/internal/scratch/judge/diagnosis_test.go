package main

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/internal/trace"
)

// evidenceOf returns the evidence for a failure of n2 that concerns d10. The steps, such as "n1 locks", are half a second apart.
func evidenceOf(steps string) (evidence, *failure) {
	verbs := map[string]entry{
		"locks": {effect: locked}, "is-denied": {effect: lockRefused}, "asks-in-vain": {effect: lockUnknown}, "renews": {effect: renewed},
		"loads": {effect: loaded}, "writes": {effect: changed}, "rewrites": {effect: unchanged},
		"conflicts": {effect: refused}, "writes-in-vain": {effect: unknown},
		"serves": {Event: trace.Event{To: clientLane}}, "acks": {Event: trace.Event{To: clientLane}, acks: d10},
		"refuses": {Event: trace.Event{To: clientLane}, of: "n"}, "repeats": {Event: trace.Event{To: "n2"}, repeats: d10},
		"is-cut-off": {Event: trace.Event{Kind: trace.Fault}}, "recovers": {Event: trace.Event{Kind: trace.Recover}},
		"restarts": {Event: trace.Event{Kind: trace.Recover, Text: started}}, "expires": {Event: trace.Event{Kind: trace.Fault, Text: sessionEnds}},
	}
	var p past
	for step := range strings.SplitSeq(steps, ", ") {
		lane, verb, _ := strings.Cut(step, " ")
		e, ok := verbs[verb]
		if !ok {
			panic("unknown step " + step)
		}
		e.Lane, e.At, e.line, e.keys = lane, time.Duration(len(p))*time.Second/2, step, []string{"wallet"}
		p = append(p, e)
	}
	f := &failure{member: &member{name: "n2"}, about: d10}
	return findEvidence(p, f), f
}

func TestDiagnosis_StatesOnlyWhatTheRecordShows(t *testing.T) {
	stale, lost, doubled := func(v evidence) diagnosis { return v.whyStale("") }, evidence.whyLost, evidence.whyDoubled
	const takeover = "n1 locks, n1 serves, n2 locks, "
	for _, row := range []struct {
		why                    func(evidence) diagnosis
		steps, facts, question string
	}{
		{lost, "n1 conflicts, n2 writes, n1 acks, n2 serves", "", "Consul refused the write"},
		{lost, "n1 writes, n1 writes-in-vain, n1 acks, n2 serves", "", "had not succeeded"},
		{lost, "n1 acks, n2 serves", "", "in Consul before"},
		{lost, "n1 conflicts, n1 writes, n1 acks, n2 serves", "", ""},

		{doubled, "client repeats, n2 writes, n2 serves", "in progress on n2 at once", ""},
		{doubled, "n2 writes, n2 acks, client repeats, n2 serves", "", ""},

		{stale, "n2 acks, n2 serves", "", "reach memory"},
		{stale, "n2 writes, n1 writes, n1 acks, n2 serves", "", ""},
		{stale, "n2 loads, n1 writes, n1 acks, n2 serves", "n2 last loaded the wallet 1.5 s before", ""},
		{stale, "n1 locks, n1 acks, n2 is-denied, n2 serves", "n2 began to serve, although its last attempt at the lock was refused", "has the lock"},
		{stale, takeover + "n1 refuses, n1 asks-in-vain, n2 serves, n1 acks, n2 serves", "n1 began to serve, although", "has the lock"},
		{stale, "n2 locks, n2 serves, n1 locks, n2 is-denied, n1 acks, n2 serves", "n1 served 1.0 s after it got the lock", "wait that long"},
		{stale, "n2 locks, n1 locks, n1 serves, n2 serves, n1 acks, n2 serves", "and n2 answered 1.5 s later", "wait that long"},
		{stale, takeover + "n2 loads, n1 acks, n2 serves", "", ""},
		{stale, "n2 locks, n2 serves, n1 locks, n1 locks, n1 locks, n1 acks, n2 serves", "n1 served 1.5 s after", "wait that long"},
		{stale, "n2 locks, n2 serves, n1 locks, n1 expires, n1 locks, n1 acks, n2 serves", "n1 served 0.5 s after", "wait that long"},
		{stale, "n2 is-denied, n2 restarts, n1 acks, n2 serves", "", ""},
		{stale, "n2 loads, " + takeover + "n1 writes, n1 acks, n2 serves", "not loaded the wallet since it got the lock", "When does"},
		{stale, takeover + "n2 loads, n1 writes, n1 acks, n2 renews, n2 serves", "served that copy 2.0 s later", "while the new one waits"},
		{stale, takeover + "n2 loads, n1 writes, n1 acks, n2 loads, n2 serves", "served that copy 2.0 s later", "while the new one waits"},
		{stale, takeover + "n2 loads, n2 serves, n1 writes, n1 acks, n2 serves", "served without a write", "already sent"},
		{stale, takeover + "n2 loads, n2 rewrites, n2 serves, n1 writes, n1 acks, n2 serves", "changed nothing", "must differ"},
		{stale, takeover + "n2 loads, n1 writes, n2 conflicts, n1 acks, n2 serves", "its write had not succeeded", "has failed"},
		{stale, takeover + "n2 loads, n2 writes, n2 serves, n1 loads, n1 writes, n1 acks, n2 serves", "n2 loaded the wallet 0.5 s after", ""},
		{stale, takeover + "n2 loads, n2 writes, n2 serves, n1 writes, n1 acks, n2 serves", "n2 loaded the wallet 0.5 s after", ""},
	} {
		found, _ := evidenceOf(row.steps)
		got := row.why(found)
		for _, text := range [][2]string{{got.facts, row.facts}, {got.question, row.question}} {
			assert.Contains(t, text[0], text[1], row.steps)
			assert.Equal(t, text[1] == "", text[0] == "", "%s: %q", row.steps, text[0])
		}
	}
}

func TestTimeline_KeepsTheCauseAndTheEndOfAFault(t *testing.T) {
	busy := strings.Repeat("n2 renews, n2 serves, n3 loads, ", timelineLines)
	found, f := evidenceOf("n1 is-cut-off, n2 locks, n1 asks-in-vain, n2 loads, n2 writes, " + busy +
		"n1 recovers, " + busy + "n1 loads, n1 writes, n1 acks, n2 serves")
	steps := func(n int) string { return strings.Join(found.highlight().timeline(f).Shorten(n).Lines(), "\n") }
	assert.Regexp(t, `(?s)n1 is-cut-off.*n2 locks.*n1 asks-in-vain.*n1 recovers.*n1 loads.*n1 writes.*n1 acks.*n2 serves$`, steps(8))
	assert.Regexp(t, `(?s)n2 locks.*n2 loads.*n2 writes.*n2 serves \(begins to serve\)`, steps(timelineLines))
}

func TestEvidence_FindsTheWrongReplyAmongLaterOnes(t *testing.T) {
	found, f := evidenceOf("n1 acks, n2 serves, n2 serves")
	found.past[1].Text, f.reply = "$1 for a read", "$1 for a read"
	assert.Equal(t, 1, findEvidence(found.past, f).reply)
}
