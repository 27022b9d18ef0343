package drain_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	drain "github.com/protocluster/workshop/chapters/chapter4/08_drain"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func user(n int) cluster.Identity { return cluster.Identity{Kind: "user", Identity: fmt.Sprint(n)} }

// step records one call to the member, with its start and end times.
type step struct {
	what     string
	from, to time.Duration
	live     bool // whether ctx was still valid at the start
}

// member is a fake drain.Member with scripted delays and errors. It records every step. A
// step whose context expires returns the context's error.
type member struct {
	s     *story.Story
	begin time.Time
	takes map[string]time.Duration // keyed by "Cordon", "Stop user/1" and so on; zero by default
	fails map[string]error
	late  map[cluster.Identity]time.Duration    // activations that appear at the given time
	after map[cluster.Identity]cluster.Identity // activations that appear once the key's Stop returns

	mu       sync.Mutex
	active   []cluster.Identity
	steps    []step
	canceled []string                 // the steps whose context was canceled, as opposed to expired
	running  int                      // steps that have not returned
	attempts map[cluster.Identity]int // calls to Stop

	over chan struct{} // closed when the test ends; nil unless letsGo was called
}

// maxStopAttempts is the number of failed stops after which an activation disappears, so that a
// drain that retries forever still terminates.
const maxStopAttempts = 100

func newMember(s *story.Story, active ...cluster.Identity) *member {
	return &member{
		s: s, begin: time.Now(), takes: make(map[string]time.Duration), fails: make(map[string]error),
		late: make(map[cluster.Identity]time.Duration), after: make(map[cluster.Identity]cluster.Identity), active: active,
		attempts: make(map[cluster.Identity]int),
	}
}

// releaseOnCleanup makes all steps return when the test ends, releasing any lock that is held
// across them. Tests that call Settle need this.
func (m *member) releaseOnCleanup(t *testing.T) {
	m.over = make(chan struct{})
	t.Cleanup(func() { close(m.over) })
}

// locked returns the failure for a goroutine that is blocked on a mutex during a drain.
func locked(happened string) story.Failure {
	return story.Failure{
		Misconception: "the-lock-makes-them-wait",
		Happened:      happened + " A goroutine is blocked on a mutex that is held for the whole drain.",
		Lesson: "A drain takes seconds, and a goroutine blocked on a mutex can't react to its context. Hold the " +
			"lock only to read or update state, never while you wait.",
		Read: "calling-drain-twice",
	}
}

// cordoning is a drain.Member whose Cordon blocks until the channel is closed.
type cordoning chan struct{}

func (c cordoning) Cordon(context.Context) error               { <-c; return nil }
func (cordoning) Activations() []cluster.Identity              { return nil }
func (cordoning) Stop(context.Context, cluster.Identity) error { return nil }
func (cordoning) Withdraw(context.Context) error               { return nil }

// checkAdmitDoesNotBlock fails the test if Admit blocks during a drain. That would block the clients on
// a mutex, which stops the virtual clock.
func checkAdmitDoesNotBlock(ctx context.Context, s *story.Story) {
	m := make(cordoning)
	defer close(m)
	d := drain.New(m)
	asked := locked("Admit was called during a drain.")
	go func() { _ = d.Drain(ctx) }()
	s.Settle(asked)
	go func() { _ = d.Admit(user(1)) }()
	s.Settle(asked)
}

func (m *member) Cordon(ctx context.Context) error   { return m.do(ctx, "Cordon") }
func (m *member) Withdraw(ctx context.Context) error { return m.do(ctx, "Withdraw") }

func (m *member) Activations() []cluster.Identity {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, at := range m.late {
		if time.Since(m.begin) >= at {
			m.active = append(m.active, id)
			delete(m.late, id)
		}
	}
	return slices.Clone(m.active)
}

func (m *member) Stop(ctx context.Context, id cluster.Identity) error {
	err := m.do(ctx, "Stop "+id.String())
	m.mu.Lock()
	defer m.mu.Unlock()
	if next, ok := m.after[id]; ok {
		m.active = append(m.active, next)
		delete(m.after, id)
	}
	m.attempts[id]++
	if err == nil || m.attempts[id] == maxStopAttempts {
		m.active = slices.DeleteFunc(m.active, func(a cluster.Identity) bool { return a == id })
	}
	return err
}

func (m *member) do(ctx context.Context, what string) error {
	done := step{what: what, from: time.Since(m.begin), live: ctx.Err() == nil}
	m.s.NoteAs(story.Message("Drainer", "member", what), "member", "%s starts", what)
	m.mu.Lock()
	m.running++
	m.mu.Unlock()
	err := m.fails[what]
	if d := m.takes[what]; d > 0 {
		select {
		case <-time.After(d):
		case <-ctx.Done():
			err = ctx.Err()
		case <-m.over:
			err = errors.New("the test is over")
		}
	}
	m.s.NoteAs(story.Reply("member", "Drainer", what+" returns", err), "member", "%s returns%s", what, suffix(err))
	m.mu.Lock()
	defer m.mu.Unlock()
	done.to = time.Since(m.begin)
	m.steps = append(m.steps, done)
	m.running--
	if errors.Is(err, context.Canceled) {
		m.canceled = append(m.canceled, what)
	}
	return err
}

func suffix(err error) string {
	if err == nil {
		return ""
	}
	return ": " + err.Error()
}

// all returns the steps named what, and fails the test unless their number equals many.
func (m *member) all(what string, many int, misconception string) []step {
	m.mu.Lock()
	defer m.mu.Unlock()
	found := slices.DeleteFunc(slices.Clone(m.steps), func(s step) bool { return s.what != what })
	if len(found) >= maxStopAttempts {
		m.s.Fatal(story.Failure{
			Misconception: "until-nothing-is-left",
			Happened:      what + " failed and was retried indefinitely.", Got: fmt.Sprint(len(found), " times or more"), Want: many,
			Lesson: "An activation that fails to stop is still listed. Stop each one only once, or you will never reach the next step.", Read: "the-steps",
		})
	}
	if len(found) != many {
		m.s.Fatal(story.Failure{
			Misconception: misconception,
			Happened:      fmt.Sprintf("The wrong number of calls to %s had returned by the end of the drain.", what),
			Got:           len(found), Want: many,
			Lesson:    "Each step must run exactly once, even if another one fails, and Drain must wait for it to return.",
			Otherwise: "Drain must run each step exactly once, and wait for it to return.",
			Read:      "the-steps",
		}.If(misconception == "" || (len(found) > many) == (misconception == "twice-is-twice")))
	}
	return found
}

// one returns the only step named what.
func (m *member) one(what, misconception string) step { return m.all(what, 1, misconception)[0] }

// admitting returns a new Drainer for m, after checking that it admits activations.
func admitting(m *member) *drain.Drainer {
	d := drain.New(m)
	m.s.Need(m.s.Did("Admit(user/9)", d.Admit(user(9))), story.Failure{
		Happened: "Admit rejected an activation before Drain was called.", Lesson: "Admit must accept every activation until the drain starts.", Read: "rejecting-new-activations",
	})
	return d
}

// drain calls Drain on a new Drainer for m.
func (m *member) drain(ctx context.Context) error {
	d := admitting(m)
	m.s.NoteAs(story.Message("caller", "Drainer", "Drain"), "", "calls Drain")
	return m.s.DidAs(story.Message("Drainer", "caller", ""), "Drain returns", d.Drain(ctx))
}

// drained drains m, and fails the test on error.
func drained(ctx context.Context, m *member) {
	err := m.drain(ctx)
	m.waited()
	m.s.Need(err, story.Failure{
		Happened: "Drain returned an error although every step succeeded.",
		Lesson: "Drain must return nil if every step does. The error above shows where it came from; errors.Join returns nil if " +
			"all its arguments are nil.",
		Read: "the-steps",
	})
}

// waited fails the test if Drain, which has just returned, abandoned a step that needed more time.
func (m *member) waited() {
	synctest.Wait()
	m.mu.Lock()
	running, canceled := m.running, slices.Clone(m.canceled)
	m.mu.Unlock()
	if running+len(canceled) == 0 {
		return
	}
	f := story.Failure{
		Happened: fmt.Sprintf("Drain returned after %v, with %d of its calls still running.", time.Since(m.begin), running),
		Lesson: "Drain must wait for every step to return, and keep the step's context alive until then. Check that you " +
			"wait for the goroutines that call Stop, before you call cancel or Withdraw.",
		Read: "the-steps",
	}
	if len(canceled) > 0 {
		f.Happened = fmt.Sprintf("Drain returned after %v. It canceled the context of %s before that call had finished.",
			time.Since(m.begin), slices.Min(canceled))
	}
	m.s.Fatal(f)
}

// contains fails the test unless err matches every error in want.
func (m *member) contains(err error, want ...error) {
	for _, w := range want {
		if !m.s.Is(err, w) {
			m.s.Fatal(story.Failure{
				Misconception: "the-first-error-is-the-end",
				Happened:      "A step failed, but the error from Drain doesn't include its error.",
				Got:           err, Want: w,
				Lesson: "The error from Drain must wrap the error of every step that failed. Check that none is overwritten, or " +
					"read before its step has returned.",
				Read: "the-steps",
			})
		}
	}
}
