package wiring_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	wiring "github.com/protocluster/workshop/chapters/chapter4/20_wiring"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// The bounds of a pause between two attempts.
const (
	shortestPause = 10 * time.Millisecond
	longestPause  = time.Second
)

var (
	self  = cluster.Member{ID: "n1", Address: "n1", Kinds: []string{"order"}, Status: cluster.Up}
	other = cluster.Member{ID: "n2", Address: "n2", Kinds: []string{"user"}, Status: cluster.Up}
)

// A puppet is the [wiring.Node] of a single member. Each Locate and Send waits until the test chooses its outcome.
type puppet struct {
	referee
	member *wiring.Member
	note   func(format string, args ...any)
	spawn  func(f func())
	report func(f story.Failure, stub error) // ends the test

	situation
	epoch    uint64
	alone    *call         // if set, the only call in progress, which waits for the first view
	viewedAt time.Time     // when View was last called
	stepped  chan struct{} // has a value once a call has entered Locate or Send
	latest   map[cluster.Identity]*call
	since    map[*call]time.Time    // when it last became able to make progress
	pids     map[*call]*actor.PID   // from its latest lookup
	waiting  map[*call]chan outcome // for the calls that are in Locate or Send
	lookups  int                    // that have succeeded
	standing standing
	arriving bool // the first view arrives just after the next call of View
	holds    int  // the calls of Hold that are in progress
}

// An outcome is what Locate or Send returns.
type outcome struct {
	reply   wiring.Reply
	err     error
	givesUp bool // the caller's context ends at the same moment
}

var errGateClosed = fmt.Errorf("the gate is closed: %w", actor.ErrNotDelivered)

var (
	found       = outcome{}
	lost        = outcome{err: errLost}
	unreachable = outcome{err: fmt.Errorf("n2 is unreachable: %w", actor.ErrNotDelivered)}
	gated       = outcome{err: &actor.RejectedError{Reason: errGateClosed, RetryAfter: 6 * time.Second}}
	stopped     = outcome{reply: wiring.Reply{Refusal: "the actor has stopped"}}
	hello       = outcome{reply: wiring.Reply{Message: "hello"}}
)

func newPuppet(ctx context.Context) *puppet {
	p := &puppet{
		situation: situations[0], epoch: 1, stepped: make(chan struct{}, 1), latest: map[cluster.Identity]*call{},
		since: map[*call]time.Time{}, pids: map[*call]*actor.PID{}, waiting: map[*call]chan outcome{},
		note:  func(string, ...any) {},
		spawn: func(f func()) { go f() },
	}
	p.ctx, p.cancel = context.WithCancel(ctx)
	p.member = wiring.New(p)
	return p
}

// onPuppet runs an example on a member that has already made one call without a fault.
func onPuppet(t *testing.T, claim string, example func(p *puppet)) {
	t.Helper()
	story.Bubble(t, claim, func(t *testing.T, s *story.Story) {
		runPuppet(t.Context(), s, example)
	})
}

// onPuppets is like onPuppet, but runs the example for each of values, and each time on a new member.
func onPuppets[T any](t *testing.T, claim string, values []T, example func(p *puppet, value T)) {
	t.Helper()
	story.Bubble(t, claim, func(t *testing.T, s *story.Story) {
		for _, value := range values {
			runPuppet(t.Context(), s, func(p *puppet) { example(p, value) })
		}
	})
}

func runPuppet(ctx context.Context, s *story.Story, example func(p *puppet)) {
	p := newPuppet(ctx)
	defer p.end()
	p.note = func(format string, args ...any) { s.Note("", format, args...) }
	p.report = func(f story.Failure, stub error) {
		s.Need(stub, f)
		s.Fatal(f)
	}

	p.answer(p.call(0), found, hello)
	s.Restart()
	example(p)
}

func (p *puppet) View() *cluster.View {
	p.tick()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.view != noView {
		return &cluster.View{Epoch: p.epoch, Members: slices.Clone(p.members)}
	}

	p.checkViewPause()
	if p.arriving {
		p.arriving = false
		p.install(situations[0])
	}
	return &cluster.View{}
}

// checkViewPause checks the pause of p.alone. The caller holds p.mu.
func (p *puppet) checkViewPause() {
	pause := time.Since(p.viewedAt)
	p.viewedAt = time.Now()
	if c := p.alone; c != nil && c.ctx.Err() == nil && 0 < pause && pause < shortestPause {
		f := hasty
		f.Got, f.Want = pause, "a pause of 10ms to 1s"
		p.fail(f, "%s asked for the view again too soon, on a member that %s.", c, noView)
	}
}

func (p *puppet) Hosts(view *cluster.View, id cluster.Identity) []cluster.Member {
	return slices.DeleteFunc(slices.Clone(view.Members), func(m cluster.Member) bool { return m.Status != cluster.Up || !m.Hosts(id.Kind) })
}

func (p *puppet) Locate(ctx context.Context, id cluster.Identity) (pid *actor.PID, err error) {
	p.tick()
	var c *call
	p.locked(func() { c, err = p.beginLookup(id) })
	if err != nil {
		return nil, err
	}

	o := p.await(ctx, c, locating)
	p.mu.Lock()
	defer p.mu.Unlock()
	if o.err != nil {
		c.take(lookupFailed, o.err)
		return nil, o.err
	}
	c.take(located, nil)
	p.lookups++
	host := other
	if hosts := p.Hosts(&cluster.View{Members: p.members}, id); len(hosts) > 0 {
		host = hosts[0]
	}
	p.pids[c] = actor.NewPID(host.Address, fmt.Sprint(id, "#", p.lookups))
	return p.pids[c], nil
}

// beginLookup returns the call that looks up id, or the error of a lookup that fails immediately. The caller holds p.mu.
func (p *puppet) beginLookup(id cluster.Identity) (*call, error) {
	c := p.latest[id]
	if c == nil {
		p.fail(story.Failure{Read: "one-attempt"}, "Your code looked up %s, which has not been called.", id)
		return nil, errLost
	}

	p.checkAttempt(c)
	if pause := time.Since(c.lastAt); c.shouldRetry() && pause < shortestPause && c.ctx.Err() == nil {
		f := hasty
		f.Got, f.Want = pause, "a pause of 10ms to 1s"
		if c.took >= shortestPause {
			f.Lesson = "A whole pause must follow even a slow attempt. If you use a ticker, or start a timer before the attempt, " +
				"it has fired by then."
		}
		p.fail(f, "%s tried again too soon after %s.", c, c.last)
	}
	if pause := time.Since(p.since[c]); p.view == hosted && pause > longestPause {
		p.fail(sluggish, "%s paused for %v after %s.", c, pause, c.last)
	}
	if p.view != hosted {
		c.take(lookupFailed, nil)
		return nil, &cluster.NoHostError{ID: id}
	}
	return c, nil
}

func (p *puppet) Send(ctx context.Context, to *actor.PID, message string) (wiring.Reply, error) {
	p.tick()
	var c *call
	p.locked(func() { c = p.beginSend(to, message) })
	if c == nil {
		return wiring.Reply{}, errLost
	}

	o := p.await(ctx, c, sending)
	p.mu.Lock()
	defer p.mu.Unlock()
	c.mustNotice = o.givesUp && isDirect()
	c.takeResult(o.reply, o.err, !errors.Is(o.err, actor.ErrNotDelivered))
	return o.reply, o.err
}

// beginSend returns the call that sends message, or nil. The caller holds p.mu.
func (p *puppet) beginSend(to *actor.PID, message string) *call {
	c := p.callWith(message)
	if c == nil {
		return nil
	}

	p.checkAttempt(c)
	if c.last != located || !p.pids[c].Equal(to) {
		p.fail(story.Failure{
			Misconception: "a-pid-stays-valid",
			Lesson:        "A PID names one activation. After a refusal, the actor may be a new one on another member, so look it up again.",
			Otherwise:     "Each attempt must send the message to the PID that its own lookup has returned.",
			Read:          "one-attempt",
		}.If(c.last == refused || c.last == undelivered), "%s sent its message to %v after %s.", c, to, c.last)
	}
	return c
}

// await waits for the test's outcome of a step, or for ctx.
func (p *puppet) await(ctx context.Context, c *call, s step) (o outcome) {
	chosen := make(chan outcome, 1)
	p.locked(func() {
		c.take(s, nil)
		p.waiting[c] = chosen
		p.checkContext(ctx, c)
	})
	select {
	case p.stepped <- struct{}{}:
	default:
	}

	select {
	case o = <-chosen:
	case <-ctx.Done():
		o.err = ctx.Err()
	case <-p.ctx.Done():
		o.err = errLost
	}
	if o.givesUp {
		c.cancel()
	}
	p.locked(func() {
		p.checkContext(ctx, c)
		delete(p.waiting, c)
		p.since[c] = time.Now()
	})
	return o
}

var ownContext = story.Failure{
	Misconception: "a-step-needs-its-own-timeout",
	Lesson:        "Only the caller knows how long it can wait. Pass ctx to Locate and Send as it is.",
	Read:          "pausing-and-giving-up",
}

// checkContext checks the context of the step that c is in. The caller holds p.mu.
func (p *puppet) checkContext(ctx context.Context, c *call) {
	deadline, _ := ctx.Deadline()
	want, _ := c.ctx.Deadline()
	f := ownContext
	f.Otherwise = f.Lesson

	switch {
	case ctx.Value(callKey{}) != c.number:
		p.fail(f.If(false), "%s did not pass its context on when %s.", c, c.last)
	case !deadline.Equal(want):
		p.fail(f.If(!deadline.IsZero()), "%s had changed the deadline of its context when %s.", c, c.last)
	case ctx.Err() != nil && c.ctx.Err() == nil:
		p.fail(f, "%s ended a step early after %s, although its own context was not done.", c, c.last)
	}
}

// isDirect reports whether the caller runs on the goroutine of Call, which can then not miss its result.
func isDirect() bool {
	callers := make([]uintptr, 32)
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if strings.HasSuffix(frame.Function, ".(*Member).Call") {
			return true
		}
	}
	return false
}

// call begins a call to the first user that has none in progress. It has no deadline if timeout is 0, and
// its context is done from the start if timeout is negative.
func (p *puppet) call(timeout time.Duration) (c *call) {
	p.locked(func() {
		number := 1
		for p.latest[user(number)] != nil && !p.latest[user(number)].returned {
			number++
		}
		c = p.newCall(p.ctx, user(number), timeout)
		p.latest[c.id] = c
		p.since[c] = time.Now()
	})
	switch {
	case timeout > 0:
		p.note("Call(%s) with a timeout of %v", c.id, timeout)
	case timeout < 0:
		p.note("Call(%s) with a context that is already canceled", c.id)
		c.cancel()
	default:
		p.note("Call(%s)", c.id)
	}

	p.spawn(func() {
		reply, err := p.member.Call(c.ctx, c.id, c.message)
		p.locked(func() {
			if p.ctx.Err() == nil {
				p.note("Call(%s) returns %s", c.id, result(reply, err))
			}
			p.checkResult(c, p.view, reply, err)
		})
	})
	p.settle(func() {
		if p.view == hosted && c.last == begun && timeout >= 0 {
			p.fail(story.Failure{Read: "pausing-and-giving-up"}, "%s did not make its first attempt immediately.", c)
		} else if p.view == unhosted && !c.returned {
			p.fail(patient, "%s was not rejected, although no member hosts its kind.", c)
		}
	})
	return c
}

// answer gives outcomes to the next steps of c, and waits out any pause before each.
func (p *puppet) answer(c *call, outcomes ...outcome) {
	for _, o := range outcomes {
		if !p.awaitStep(c) {
			return
		}
		p.locked(func() {
			p.note("%s", o.describe(c))
			p.waiting[c] <- o
		})
		p.settle(func() {})
	}
}

// awaitStep waits until c is in Locate or Send. It returns false if c has returned, or the view gives it no host.
func (p *puppet) awaitStep(c *call) bool {
	for {
		var isWaiting, isOver bool
		p.locked(func() {
			isWaiting = p.waiting[c] != nil
			isOver = c.returned || p.view != hosted
		})
		if isWaiting || isOver {
			return isWaiting
		}

		select {
		case <-p.stepped:
		case <-time.After(longestPause + time.Millisecond):
		}
		p.settle(func() {})
	}
}

func (o outcome) describe(c *call) string {
	text := fmt.Sprintf("Send(%s)", c.id)
	if c.last == locating {
		text = fmt.Sprintf("Locate(%s)", c.id)
	}
	switch {
	case o.err != nil:
		text += " fails: " + describeError(o.err)
	case c.last == locating:
		text += " returns a new PID"
	default:
		text += fmt.Sprintf(" returns Reply{Refusal: %q, Message: %q}", o.reply.Refusal, o.reply.Message)
	}
	if o.givesUp {
		text += ", just as ctx is canceled"
	}
	return text
}

// describeError returns the text of err, and says whether it wraps actor.ErrNotDelivered unless the text makes that plain.
func describeError(err error) string {
	wraps, says := errors.Is(err, actor.ErrNotDelivered), strings.Contains(err.Error(), actor.ErrNotDelivered.Error())
	switch {
	case wraps && !says:
		return fmt.Sprintf("%q, a %T that wraps ErrNotDelivered", err.Error(), err)
	case says && !wraps:
		return fmt.Sprintf("%q, which doesn't wrap ErrNotDelivered", err.Error())
	}
	return err.Error()
}

func (p *puppet) giveUp(c *call) {
	p.note("the context of Call(%s) is canceled", c.id)
	c.cancel()
	p.settle(func() {})
}

// see gives the member the plainest view of a kind.
func (p *puppet) see(view hosting) {
	p.enter(situations[slices.IndexFunc(situations, func(s situation) bool { return s.view == view })])
}

func (p *puppet) enter(s situation) {
	p.note("the member %s", s.text)
	p.locked(func() { p.install(s) })
}

// install replaces the view. The caller holds p.mu.
func (p *puppet) install(s situation) {
	p.situation = s
	p.standing = standing{obstacle: none}
	if s.hasNoLease {
		p.standing.obstacle = expired
	}
	p.epoch++
	for _, c := range p.calls {
		p.since[c] = time.Now()
	}
}

func (p *puppet) wait(d time.Duration) {
	p.note("%v pass", d)
	p.advance(d)
}

func (p *puppet) advance(d time.Duration) {
	story.Advance(d)
	p.settle(func() {})
}

var sluggish = story.Failure{
	Lesson: "The owner can change at any time, so limit the pause to a second, whatever RetryAfter or a backoff suggests.",
	Read:   "pausing-and-giving-up",
}

var patient = story.Failure{
	Misconception: "a-host-will-come",
	Want:          "an error that wraps ErrUnknownKind", Got: "more attempts",
	Lesson: "Only the epoch 0 is a reason to wait for a host. In any later view without one, even an empty view or during a retry, " +
		"return ErrUnknownKind. A mistyped kind would otherwise wait for its whole timeout.",
	Read: "one-attempt",
}

// settle waits until the learner's code is blocked, and ends the test if it has broken a rule. It calls check with p.mu held.
func (p *puppet) settle(check func()) {
	synctest.Wait()
	p.locked(func() {
		check()
		p.checkDeadlines()
		for _, c := range p.calls {
			switch {
			case p.waiting[c] != nil && c.ctx.Err() != nil:
				f := story.Failure{Lesson: ownContext.Lesson, Read: ownContext.Read}
				p.fail(f, "%s was given up, but the context of its step was not done after %s.", c, c.last)
			case p.waiting[c] == nil && !c.returned:
				p.checkPause(c)
			}
		}
	})
	if f, stub := p.verdict(); f != nil {
		p.report(*f, stub)
	}
}

// checkPause checks a call that is waiting for something other than the puppet. The caller holds p.mu.
func (p *puppet) checkPause(c *call) {
	isOverdue := time.Since(p.since[c]) > longestPause
	switch {
	case c.last == inDoubt:
		p.fail(repeated, "%s did not return after %s.", c, c.last)
	case c.last == replied:
		p.fail(story.Failure{Read: "when-to-retry"}, "%s did not return after the actor had replied %q.", c, c.answer)
	case c.last == located:
		p.fail(story.Failure{Read: "one-attempt"}, "%s did not send its message after %s.", c, c.last)
	case isOverdue && p.view == unhosted:
		p.fail(patient, "%s kept waiting, although no member hosts its kind.", c)
	case isOverdue && p.view == hosted:
		p.fail(sluggish, "%s made no attempt for more than a second after %s.", c, c.last)
	}
}

func user(number int) cluster.Identity {
	return cluster.Identity{Kind: "user", Identity: fmt.Sprint(number)}
}
