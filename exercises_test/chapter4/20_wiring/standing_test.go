package wiring_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing/synctest"
	"time"

	wiring "github.com/protocluster/workshop/chapters/chapter4/20_wiring"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// An obstacle is a reason why a member may not host an identity.
type obstacle string

const (
	none       obstacle = "nothing is in the way"
	moved      obstacle = "Placement chooses another member"
	restarted  obstacle = "Placement chooses another member, which has this one's address"
	ownerless  obstacle = "Placement finds no owner"
	expired    obstacle = "the lease has expired"
	gateClosed obstacle = "the gate rejects it"
)

var obstacles = []obstacle{moved, expired, gateClosed, ownerless, restarted}

// A standing is a puppet's [wiring.Standing], in which an obstacle applies to one identity.
type standing struct {
	id        cluster.Identity
	obstacle  obstacle
	reason    error // that Owner or Admit gives for the obstacle; nil means their usual one
	isLeaving bool  // in its own eyes, although the view doesn't show that yet
}

func (s standing) Self() cluster.Member {
	if s.isLeaving {
		return with(self, cluster.Leaving)
	}
	return self
}

func (s standing) Owner(id cluster.Identity) (cluster.Member, error) {
	switch {
	case id != s.id:
	case s.obstacle == moved:
		return other, nil
	case s.obstacle == restarted:
		return cluster.Member{ID: "n1.2", Address: self.Address, Kinds: self.Kinds, Status: cluster.Up}, nil
	case s.obstacle == ownerless:
		return cluster.Member{}, cmp.Or[error](s.reason, &cluster.NoHostError{ID: id})
	}
	return self, nil
}

func (s standing) Serves() bool { return s.obstacle != expired }

func (s standing) Admit(id cluster.Identity, leased bool) error {
	if !leased || id == s.id && s.obstacle == gateClosed {
		return cmp.Or(s.reason, gated.err)
	}
	return nil
}

// A heldStanding fails the test if it is used after its call of Hold has returned.
type heldStanding struct {
	standing
	puppet   *puppet
	released atomic.Bool
}

func (s *heldStanding) Owner(id cluster.Identity) (cluster.Member, error) {
	s.checkHeld()
	return s.standing.Owner(id)
}

func (s *heldStanding) Admit(id cluster.Identity, leased bool) error {
	s.checkHeld()
	return s.standing.Admit(id, leased)
}

func (s *heldStanding) checkHeld() {
	if s.released.Load() {
		f := story.Failure{Lesson: "A Standing is only good inside Hold. Use m.Check.", Read: beforeEvery}
		s.puppet.locked(func() { s.puppet.fail(f, "Your code used a Standing after Hold had returned.") })
	}
}

func (p *puppet) Hold(f func(wiring.Standing) error) error {
	p.tick()
	s := &heldStanding{puppet: p}
	p.locked(func() {
		s.standing = p.standing
		p.holds++
	})
	defer p.locked(func() { p.holds-- })
	defer s.released.Store(true)
	return f(s)
}

// The sections of the lesson on round 2.
const (
	whoMayHost  = "who-may-host-an-identity"
	beforeEvery = "before-every-start-and-every-message"
)

// A method is one with which the member's provided code asks whether it may go on.
type method string

const (
	start   method = "Start"
	receive method = "Receive"
	check   method = "Check"
)

// A trial is one call of a method.
type trial struct {
	method        method
	id            cluster.Identity
	before, after obstacle // after takes effect while the actor starts or handles the message
	reason        error    // for the obstacle, if not the usual one
	isLeaving     bool     // see standing
	startErr      error
	reply         string        // of the actor
	takes         time.Duration // to start, or to handle the message

	// These are its results, and are guarded by the puppet's mutex.
	runs      int // of the function that the method was given
	wasHeld   bool
	returned  bool
	got, want string
	err       error
}

// run calls the method of t, and waits until it has returned or is blocked.
func (p *puppet) run(t *trial) {
	p.locked(func() { p.standing = standing{id: t.id, obstacle: t.before, reason: t.reason, isLeaving: t.isLeaving} })
	work := func() {
		p.locked(func() {
			t.runs++
			t.wasHeld = p.holds > 0
			p.standing.obstacle = t.after
		})
		story.Sleep(p.ctx, t.takes)
	}

	p.spawn(func() {
		var got, want string
		var err error
		switch t.method {
		case start:
			var pid, started *actor.PID
			if t.startErr == nil {
				started = actor.NewPID(self.Address, t.id.String())
			}
			pid, err = p.member.Start(t.id, func() (*actor.PID, error) { work(); return started, t.startErr })
			got, want = fmt.Sprint(pid), fmt.Sprint(started)
		case receive:
			want = t.reply
			got, err = p.member.Receive(t.id, func() string { work(); return want })
		case check:
			err = p.member.Check(t.id)
		}
		p.locked(func() { t.returned, t.got, t.want, t.err = true, got, want, err })
	})
	synctest.Wait()

	var isWorking bool
	p.locked(func() { isWorking = t.runs > 0 && t.takes > 0 })
	if isWorking {
		story.Advance(t.takes)
	}
}

// try runs t, and ends the test if the method breaks a rule.
func (p *puppet) try(t trial) {
	p.note("%s(%s) while %s", t.method, t.id, t.before)
	switch {
	case t.reason != nil:
		p.note("the error is: %s", describeError(t.reason))
	case t.isLeaving:
		p.note("Owner returns this member's ID, although Self is leaving")
	case t.startErr != nil:
		p.note("the actor will fail to start: %s", describeError(t.startErr))
	case t.takes > 0:
		p.note("the actor needs %v", t.takes)
	}
	p.run(&t)

	var leak story.Failure
	var isLeak bool
	p.locked(func() { isLeak = t.returned && t.before != none && (t.runs > 0 || t.err == nil) })
	if isLeak {
		leak = blame(p.ctx, t.reason)
	}

	refusal := t // what Check says in its place
	if t.reason != nil && t.method != check {
		refusal = trial{method: check, id: t.id, before: t.before, reason: t.reason}
		p.run(&refusal)
	}

	p.settle(func() {
		f := story.Failure{Read: beforeEvery}
		switch {
		case !t.returned:
			f.Lesson = "The identity may never come back to this member. Return the reason, and let the caller's next attempt find the host."
			p.fail(f, "%s waited while %s.", t.method, t.before)
		case isLeak && t.runs > 0:
			p.fail(leak, "%s let the actor of %s run while %s.", t.method, t.id, t.before)
		case isLeak:
			p.fail(leak, "%s returned no error for %s while %s.", t.method, t.id, t.before)
		case t.before == none:
			p.checkAdmitted(&t)
		case errors.Is(refusal.err, t.reason) && !errors.Is(t.err, t.reason):
			f.Got, f.Want = t.err, refusal.err
			p.fail(f, "%s did not return the error of m.Check, or one that wraps it.", t.method)
		}
	})
}

// checkAdmitted checks a trial that had no obstacle at first. The caller holds p.mu.
func (p *puppet) checkAdmitted(t *trial) {
	f := story.Failure{Read: beforeEvery}
	if t.runs > 0 && t.after != none {
		p.note("before the actor has finished, %s", t.after)
	}

	switch {
	case t.runs == 0 && t.err != nil:
		f.Got, f.Want, f.Read = t.err, "no error", whoMayHost
		p.fail(f, "%s rejected %s, although this member is the owner, has a lease and is admitted by the gate.", t.method, t.id)
	case t.method == check:
	case t.runs != 1:
		f.Lesson = "Once the check has passed, call the function once and return its result, even an error. Only Call retries."
		p.fail(f, "%s called its function %d times instead of once.", t.method, t.runs)
	case t.wasHeld:
		f.Lesson = "Hold keeps out the heartbeats and every other actor. Use Check, which has unlocked by the time it returns."
		p.fail(f, "%s let the actor run inside Hold.", t.method)
	case t.err != nil && t.startErr == nil:
		f.Misconception = "a-second-check-is-safer"
		f.Got, f.Want = result(t.got, t.err), result(t.want, nil)
		f.Lesson = "An error from Start or Receive becomes a refusal, which tells the caller that nothing has happened. It will try again."
		p.fail(f, "%s returned an error after the actor had run.", t.method)
	case t.got != t.want || !errors.Is(t.err, t.startErr):
		f.Got, f.Want = result(t.got, t.err), result(t.want, t.startErr)
		p.fail(f, "%s did not return the result of its function.", t.method)
	}
}

// blame explains why an actor has run where it must not. It tries each method against each obstacle, on a member of its own.
// The reason is that of the obstacles, or nil.
func blame(ctx context.Context, reason error) story.Failure {
	p := newPuppet(context.WithoutCancel(ctx))
	defer p.cancel()
	passes := func(m method, o obstacle) (passed bool) {
		t := &trial{method: m, id: user(1), before: o, after: o, reason: reason}
		p.run(t)
		p.locked(func() { passed = t.runs > 0 || t.returned && t.err == nil })
		return passed
	}

	switch {
	case reason != nil && (passes(check, ownerless) || passes(check, gateClosed)):
		return story.Failure{Lesson: "Whatever the error of Owner or Admit is, admit must not return nil.", Read: whoMayHost}
	case passes(check, moved) && passes(check, expired) && passes(check, gateClosed):
		return story.Failure{Lesson: "admit still admits everything. Ask Placement, the lease and the gate.", Read: whoMayHost}
	case passes(check, moved):
		return story.Failure{
			Misconception: "the-gate-knows-the-owner", Read: whoMayHost,
			Lesson: "The gate only waits for failed members. It doesn't check that the view assigns the identity to this one.",
		}
	case passes(check, expired):
		return story.Failure{
			Misconception: "the-gate-knows-the-lease", Read: whoMayHost,
			Lesson: "A member that is cut off keeps its old view, so only its lease can stop it. The gate knows only what admit tells it.",
		}
	case passes(check, gateClosed):
		return story.Failure{
			Misconception: "a-lease-is-enough", Read: whoMayHost,
			Lesson: "Your own lease says nothing about the previous owner's, which may still be valid. Only the gate waits for that.",
		}
	case passes(check, ownerless):
		return story.Failure{Lesson: "If Owner fails, this member is not the owner.", Read: whoMayHost}
	case passes(check, restarted):
		return story.Failure{
			Misconception: "an-address-names-a-member", Read: whoMayHost,
			Lesson: "A restarted process keeps its address, but is a new member. admit must compare the whole IDs.",
		}
	}

	for _, o := range obstacles {
		switch starts, receives := passes(start, o), passes(receive, o); {
		case starts && receives:
			return story.Failure{Lesson: "admit is right, but Start and Receive must call m.Check before they let the actor run.", Read: beforeEvery}
		case starts:
			return story.Failure{
				Misconception: "a-start-is-harmless", Read: beforeEvery,
				Lesson: "An actor loads its state when it starts, and the old host may still change that state. Ask before the start.",
			}
		case receives:
			return story.Failure{
				Misconception: "admitted-once-is-admitted", Read: beforeEvery,
				Lesson: "A view can change and a lease can expire at any time, and a busy actor is never idle. Ask before each message.",
			}
		}
	}
	return story.Failure{Lesson: "An earlier answer of admit says nothing about now. Ask every time.", Read: beforeEvery}
}
