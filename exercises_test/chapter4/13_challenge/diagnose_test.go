package challenge_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
)

// diagnose returns the misconception and the lesson that the evidence supports, if any. The run
// must come from the first level of hazards at which the design fails.
func diagnose(s *story.Story, w *world) (misconception, lesson string) {
	v, level := w.violation, w.plan.level
	if bypass := outsideEnv(); bypass != "" {
		return "", bypass
	}
	if len(w.plan.faults) == 0 && level < offset {
		return "", "This happens without any fault."
	}
	if !v.twice && v.stalled == "" && slices.ContainsFunc(w.plan.faults, func(f fault) bool { return f.hazard == partition }) {
		if name, silence := backedOff(w); name != "" {
			return "retries-can-wait", fmt.Sprintf("%s has sent nothing for %v. After some of its messages are lost, "+
				"how long can it wait before its next attempt?", name, rounded(silence))
		}
	}
	if level == slow && !v.twice && v.stalled == "" && (v.down || v.served <= v.at-v.stable) { // service has not resumed at all
		return "ten-seconds-on-any-clock", "Every clock runs 10% slow, so it advances only 9s in 10s. " +
			"Add up all the waits and round trips between the last fault and the moment a member serves again."
	}
	if simulate(s, w.plan.tamed()).violation != nil { // the earlier tests were lucky
		level = none
	}
	switch {
	case level == offset:
		return "clocks-agree", "The design passes as long as all clocks show the same time. What does a reading mean on another clock?"
	case level == drift && v.twice:
		return "clocks-run-alike", "The design passes as long as all clocks run at the same rate. Work out the slowest against the fastest."
	case !v.twice && v.stalled != "":
		return "replies-always-arrive", v.stalled + " has set no timer, and is waiting for a reply that was lost."
	case !v.twice && v.down && level == crash:
		return "members-never-die", "The design passes without faults, but no member took over from " + v.server + "."
	case !v.twice:
		return "", ""
	case level == partition && persists(s, w):
		return "silence-means-death", "If the partition never heals, both serve it forever. What can make " + v.old + " stop without a message?"
	case level == pause && v.paused != "" && persists(s, w):
		return "timers-fire-on-time", v.paused + " serves for as long as it is paused. None of its callbacks runs in that time."
	case level == restart:
		return "restarts-take-time", "The design passes as long as no member restarts. What did the restarted member forget?"
	}
	m, late := lateArrival(w)
	if !late {
		return "", lateRequest(w)
	}
	lesson = fmt.Sprintf("%s handled a message from %s that was %v old.", m.To, m.Lane, rounded(m.Took))
	switch {
	case strings.HasPrefix(m.Text, "duplicate"):
		return "", lesson + " It had already handled a copy of it."
	case slices.ContainsFunc(w.plan.faults, func(f fault) bool { return f.hazard == restart }):
		return "", lesson + " A message can arrive after its receiver has restarted."
	}
	return "replies-are-fresh", lesson
}

// backedOff returns a healthy member that has lost a message, and has now been silent for most of the time
// allowed for recovery. It returns "" if there is none.
func backedOff(w *world) (member string, silence time.Duration) {
	faulty, _ := w.stable()
	for _, name := range members {
		sent := slices.DeleteFunc(slices.Clone(w.log[:w.violation.logged]), func(e trace.Event) bool {
			return e.Kind != trace.Message || e.Lane != name
		})
		if name == faulty || !slices.ContainsFunc(sent, func(e trace.Event) bool { return e.Lost }) {
			continue
		}
		if quiet := w.violation.at - sent[len(sent)-1].At; quiet > max(silence, recovery/2) {
			member, silence = name, quiet
		}
	}
	return member, silence
}

// failures caches the results of simplestFailure.
var failures = map[hazard]*plan{}

// simplestFailure tries many plans with the hazards up to level, and returns the first that the design
// fails, or nil.
func simplestFailure(s *story.Story, level hazard) *plan {
	failure, known := failures[level]
	if known || level < none {
		return failure
	}
	failure = simplestFailure(s, level-1)
	r := rand.New(rand.NewPCG(1, uint64(level)))
	for i := 0; failure == nil && i < seeds(level); i++ {
		if p := newPlan(level, r); simulate(s, p).violation != nil {
			failure = &p
		}
	}
	failures[level] = failure
	return failure
}

// persists reports whether an identity stays with both of its servers while the faults last.
func persists(s *story.Story, w *world) bool {
	v := simulate(s, w.plan.frozenAt(w.violation.at)).violation
	return v != nil && v.twice && !v.over
}

// lateArrival returns the last message that one of the two servers received before the violation, if it was late.
func lateArrival(w *world) (trace.Event, bool) {
	for _, name := range []string{w.violation.young, w.violation.old} {
		for _, e := range slices.Backward(w.log[:w.violation.logged]) {
			if e.Kind == trace.Message && e.To == name && !e.Lost {
				if isLate(e) {
					return e, true
				}
				break
			}
		}
	}
	return trace.Event{}, false
}

// lateRequest describes the last request of the second server that reached the register late, if there was one recently.
func lateRequest(w *world) string {
	for _, i := range oddMessages(w.log[:w.violation.logged], w.violation) {
		if e := w.log[i]; e.To == register && e.Lane == w.violation.young {
			return fmt.Sprintf("At %v, the register handled a request that %s had sent %v earlier: %s.",
				rounded(e.At), e.Lane, rounded(e.Took), e.Text)
		}
	}
	return ""
}

// isLate reports whether a message was delayed by a storm or a pause.
func isLate(message trace.Event) bool { return message.Took > 200*time.Millisecond }

// outsideEnv describes the first place where the learner's code bypasses its Env, if there is one.
func outsideEnv() (found string) {
	names, _ := filepath.Glob("../../../chapters/chapter4/13_challenge/*.go") // the pattern is valid
	files := token.NewFileSet()
	for _, name := range names {
		file, err := parser.ParseFile(files, name, nil, 0)
		if err != nil || strings.HasSuffix(name, "_test.go") {
			continue
		}
		for node := range ast.Preorder(file) {
			if what := forbidden(node); what != "" {
				return fmt.Sprintf("%s:%d %s", filepath.Base(name), files.Position(node.Pos()).Line, what)
			}
		}
	}
	return ""
}

func forbidden(node ast.Node) string {
	clock := []string{"Now", "Since", "Until", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick", "Sleep"}
	switch n := node.(type) {
	case *ast.GoStmt:
		return "starts a goroutine, which the simulation doesn't run. Use Env.After."
	case *ast.SelectorExpr:
		if pkg, ok := n.X.(*ast.Ident); ok && pkg.Name == "time" && slices.Contains(clock, n.Sel.Name) {
			return "calls time." + n.Sel.Name + ", whose clock doesn't advance in the simulation. Use Env.Now and Env.After."
		}
	}
	return ""
}
