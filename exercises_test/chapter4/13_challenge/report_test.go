package challenge_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"time"

	challenge "github.com/protocluster/workshop/chapters/chapter4/13_challenge"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// simulate runs a plan. It ends the test if a member doesn't start or misuses its Env.
func simulate(s *story.Story, p plan) *world {
	w, returned, began := newWorld(p), false, time.Now()
	defer func() {
		if !returned { // show the steps that led to the panic
			tell(s, w)
		}
	}()
	w.fail(copyable(reflect.TypeFor[challenge.Value](), map[reflect.Type]bool{}))
	w.fail(copyable(reflect.TypeFor[challenge.Message](), map[reflect.Type]bool{}))
	w.run(p.end)
	if slept := time.Since(began); slept > 0 {
		w.fail(fmt.Errorf("a member blocked for %v; use Env.After to wait", slept))
	}
	returned = true
	if w.err != nil {
		tell(s, w)
		s.Need(s.Did("run the members", w.err), story.Failure{Happened: "The run could not continue.", Read: "what-you-get"})
	}
	return w
}

// judge runs a plan, and ends the test if a rule is broken.
func judge(s *story.Story, p plan) *world {
	w := simulate(s, p)
	if w.violation == nil {
		tell(s, w)
		return w
	}
	w.plan.faults = slices.DeleteFunc(w.struck, func(f fault) bool { return f.at > w.violation.at })
	for i := range slices.Backward(w.plan.faults) { // drop the faults that the violation doesn't need
		if simpler := simulate(s, w.plan.without(i)); simpler.violation != nil && simpler.violation.twice == w.violation.twice {
			w = simpler
		}
	}
	f := evidence(w.violation)
	f.Misconception, f.Lesson = diagnose(s, w)
	tell(s, w)
	s.Fatal(f)
	return nil
}

// evidence describes a violation.
func evidence(v *violation) story.Failure {
	id := identities[v.identity]
	if v.twice {
		text := fmt.Sprintf("At %v, %s starts to serve %s while %s still does", rounded(v.at), v.young, id, v.old)
		if v.overlap >= time.Millisecond {
			text += fmt.Sprint(", and both serve it for ", rounded(v.overlap))
		}
		if v.paused != "" {
			text += fmt.Sprintf(". %s is paused, but Serves is true, and a request may be first in line when it resumes", v.paused)
		}
		return story.Failure{Happened: text + ".", Read: "the-rules"}
	}
	text := fmt.Sprintf("At %v, the cluster has been stable for %v, but no healthy member serves %s. ", rounded(v.at), rounded(v.stable), id)
	switch v.served {
	case 0:
		text += "No member has ever served it."
	case v.at:
		text += fmt.Sprintf("Only %s does, and no request can reach it.", v.server)
	default:
		text += fmt.Sprintf("%s served it until %v.", v.server, rounded(v.served))
	}
	return story.Failure{Happened: text, Read: "the-rules"}
}

// diagnose returns the misconception and the lesson that the evidence supports, if any. It blames
// the test's hazard only if the design withstands all the earlier ones.
func diagnose(s *story.Story, w *world) (misconception, lesson string) {
	v, level := w.violation, w.plan.level
	if len(w.plan.faults) == 0 && level < offset {
		return "", "This happens without any fault."
	}
	if !withstands(s, level-1) {
		return "", "The design also fails with fewer kinds of fault. Start with the first test that fails."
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
	if m, ok := lateArrival(w); ok {
		return "replies-are-fresh", fmt.Sprintf("%s handled a message from %s that was %v old.", m.To, m.Lane, rounded(m.Took))
	}
	return "", ""
}

// withstood caches the results of withstands.
var withstood = map[hazard]bool{}

// withstands reports whether the design passes many runs with the hazards up to level.
func withstands(s *story.Story, level hazard) bool {
	if level < none {
		return true
	}
	ok, known := withstood[level]
	if !known {
		r := rand.New(rand.NewPCG(1, uint64(level)))
		ok = withstands(s, level-1)
		for i := 0; ok && i < runs[level]; i++ {
			ok = simulate(s, newPlan(level, r)).violation == nil
		}
		withstood[level] = ok
	}
	return ok
}

// persists reports whether an identity stays with both of its servers while the faults last.
func persists(s *story.Story, w *world) bool {
	v := simulate(s, w.plan.frozenAt(w.violation.at)).violation
	return v != nil && v.twice && !v.over
}

// lateArrival returns the last message that one of the two servers received before the violation, if it was late.
func lateArrival(w *world) (trace.Event, bool) {
	const late = 200 * time.Millisecond // only a storm or a pause makes a message this old
	for _, name := range []string{w.violation.young, w.violation.old} {
		for _, e := range slices.Backward(w.log[:w.violation.logged]) {
			if e.Kind == trace.Message && e.To == name && !e.Lost {
				if e.Took > late {
					return e, true
				}
				break
			}
		}
	}
	return trace.Event{}, false
}

// tell copies a run into the story. After a violation, it stops there and leaves out the other
// identities. It draws messages only if there will be a page to show them.
func tell(s *story.Story, w *world) {
	log, v, told := w.log, w.violation, time.Duration(0)
	if v != nil {
		log = log[:v.logged]
	}
	if w.err != nil {
		log = log[:min(len(log), 5000)]
	}
	draws := v != nil || w.err != nil || os.Getenv("WORKSHOP_TRACE") != ""
	for _, e := range log {
		if e.Kind == trace.Message && !draws || v != nil && e.Identity != "" && e.Identity != identities[v.identity] {
			continue
		}
		testkit.Advance(e.At - told)
		told = e.At
		if e.Kind != trace.Message {
			s.Note(e.Lane, "%s", e.Text)
			continue
		}
		e.Routine = v == nil || e.At < v.at-maxDelay || v.twice && !involves(e, v.old) && !involves(e, v.young)
		s.Draw(e)
	}
	if v != nil {
		testkit.Advance(v.at - told)
	}
}

func involves(message trace.Event, member string) bool {
	return message.Lane == member || message.To == member
}

func rounded(d time.Duration) time.Duration { return d.Round(time.Millisecond) }
