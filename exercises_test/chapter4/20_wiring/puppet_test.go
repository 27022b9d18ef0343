package wiring_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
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

	view     hosting
	epoch    uint64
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
		view: hosted, epoch: 1, latest: map[cluster.Identity]*call{},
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
		p := newPuppet(t.Context())
		defer p.end()
		p.note = func(format string, args ...any) { s.Note("", format, args...) }
		p.report = func(f story.Failure, stub error) {
			s.Need(stub, f)
			s.Fatal(f)
		}

		p.answer(p.call(0), found, hello)
		s.Restart()
		example(p)
	})
}

func (p *puppet) View() *cluster.View {
	p.tick()
	p.mu.Lock()
	defer p.mu.Unlock()
	switch p.view {
	case hosted:
		return &cluster.View{Epoch: p.epoch, Members: []cluster.Member{self, other}}
	case unhosted:
		return &cluster.View{Epoch: p.epoch, Members: []cluster.Member{self}}
	default:
		if p.arriving {
			p.arriving = false
			p.install(hosted)
		}
		return &cluster.View{}
	}
}

func (p *puppet) Hosts(view *cluster.View, id cluster.Identity) []cluster.Member {
	return slices.DeleteFunc(slices.Clone(view.Members), func(m cluster.Member) bool { return !m.Hosts(id.Kind) })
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
	p.pids[c] = actor.NewPID(other.Address, fmt.Sprint(id, "#", p.lookups))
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
	if ctx.Err() != nil && c.ctx.Err() == nil {
		f := story.Failure{Lesson: "Only the caller knows how long it can wait. Pass ctx to Send as it is.", Read: "pausing-and-giving-up"}
		p.fail(f, "%s ended its Send early, although its own context was not done.", c)
	}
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
	})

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
		delete(p.waiting, c)
		p.since[c] = time.Now()
	})
	return o
}

// call begins a call to the first user that has none in progress. It has no deadline if timeout is 0.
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
	if timeout > 0 {
		p.note("Call(%s) with a timeout of %v", c.id, timeout)
	} else {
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
		if p.view == hosted && c.last == begun {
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
		p.advance(longestPause / 4)
	}
}

func (o outcome) describe(c *call) string {
	text := fmt.Sprintf("Send(%s)", c.id)
	if c.last == locating {
		text = fmt.Sprintf("Locate(%s)", c.id)
	}
	switch {
	case o.err != nil:
		text += " fails: " + o.err.Error()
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

func (p *puppet) giveUp(c *call) {
	p.note("the context of Call(%s) is canceled", c.id)
	c.cancel()
	p.settle(func() {})
}

func (p *puppet) see(view hosting) {
	p.note("the member %s", view)
	p.locked(func() { p.install(view) })
}

// install replaces the view. The caller holds p.mu.
func (p *puppet) install(view hosting) {
	p.view = view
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
	Lesson: "A mistyped kind never gets a host, so its caller would wait for its whole timeout. Ask Hosts in every attempt.",
	Read:   "one-attempt",
}

// settle waits until the learner's code is blocked, and ends the test if it has broken a rule. It calls check with p.mu held.
func (p *puppet) settle(check func()) {
	synctest.Wait()
	p.locked(func() {
		check()
		p.checkDeadlines()
		for _, c := range p.calls {
			if !c.returned && p.waiting[c] == nil {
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
