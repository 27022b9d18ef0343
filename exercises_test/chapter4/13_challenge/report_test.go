package challenge_test

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	challenge "github.com/protocluster/workshop/chapters/chapter4/13_challenge"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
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
func judge(s *story.Story, p plan) {
	w := simulate(s, p)
	if w.violation == nil {
		tell(s, w)
		return
	}
	if simpler := simplestFailure(s, p.level-1); simpler != nil {
		if again := simulate(s, *simpler); again.violation != nil { // code that ranges over a map may not fail again
			w = again
		}
	}
	w.plan.faults = nil
	for _, f := range w.struck {
		if f.at <= w.violation.at {
			w.plan.faults = append(w.plan.faults, *f)
		}
	}
	for i := range slices.Backward(w.plan.faults) { // drop the faults that the violation doesn't need
		if simpler := simulate(s, w.plan.without(i)); simpler.violation != nil && simpler.violation.twice == w.violation.twice {
			w = simpler
		}
	}
	f := evidence(w.violation)
	f.Misconception, f.Lesson = diagnose(s, w)
	tell(s, w)
	s.Fatal(f)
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
	switch {
	case v.served == 0:
		text += "No member has ever served it."
	case v.still:
		text += fmt.Sprintf("Only %s does, and no request can reach it.", v.server)
	default:
		text += fmt.Sprintf("%s served it until %v.", v.server, rounded(v.served))
	}
	return story.Failure{Happened: text, Read: "the-rules"}
}

// tell copies a run into the story. After a violation, it stops there and leaves out the other
// identities. It draws messages only if there will be a page to show them.
func tell(s *story.Story, w *world) {
	s.External(register)
	log, v, told := w.log, w.violation, time.Duration(0)
	if v != nil {
		log = log[:v.logged]
	}
	if w.err != nil {
		log = log[:min(len(log), 5000)]
	}
	draws := v != nil || w.err != nil || os.Getenv("WORKSHOP_TRACE") != ""
	odd := oddMessages(log, v)
	for i, e := range log {
		if e.Kind == trace.Message && !draws || v != nil && e.Identity != "" && e.Identity != identities[v.identity] {
			continue
		}
		story.Advance(e.At - told)
		told = e.At
		if e.Kind != trace.Message {
			s.NoteAs(e, e.Lane, "%s", e.Text)
			continue
		}
		if slices.Contains(odd, i) {
			s.Note(e.To, "handles, %v after %s sent it: %s", rounded(e.Took), e.Lane, e.Text)
		}
		e.Routine = v == nil || e.At < v.at-maxDelay || v.twice && !involves(e, v.old) && !involves(e, v.young)
		s.Draw(e)
	}
	if v != nil {
		story.Advance(v.at - told)
	}
}

// oddMessages returns the indexes of the last few late or repeated messages that the two servers of an
// identity handled, and of their last few requests that reached the register late.
func oddMessages(log []trace.Event, v *violation) []int {
	if v == nil || !v.twice {
		return nil
	}
	const few = 3
	var handled, requests []int
	for i, e := range slices.Backward(log) {
		switch {
		case e.At < v.at-maxDelay || e.Kind != trace.Message || e.Lost || !isLate(e) && !strings.HasPrefix(e.Text, "duplicate"):
		case e.To == v.old || e.To == v.young:
			handled = append(handled, i)
		case e.To == register && (e.Lane == v.old || e.Lane == v.young):
			requests = append(requests, i)
		}
	}
	return slices.Concat(handled[:min(len(handled), few)], requests[:min(len(requests), few)])
}

func involves(message trace.Event, member string) bool {
	return message.Lane == member || message.To == member
}

func rounded(d time.Duration) time.Duration { return d.Round(time.Millisecond) }
