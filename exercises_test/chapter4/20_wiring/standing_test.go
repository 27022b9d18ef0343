package wiring_test

import (
	"context"
	"errors"
	"fmt"
	"testing/synctest"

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
	id       cluster.Identity
	obstacle obstacle
}

func (s standing) Self() cluster.Member { return self }

func (s standing) Owner(id cluster.Identity) (cluster.Member, error) {
	switch s {
	case standing{id, moved}:
		return other, nil
	case standing{id, restarted}:
		return cluster.Member{ID: "n1.2", Address: self.Address, Kinds: self.Kinds, Status: cluster.Up}, nil
	case standing{id, ownerless}:
		return cluster.Member{}, &cluster.NoHostError{ID: id}
	}
	return self, nil
}

func (s standing) Serves() bool { return s.obstacle != expired }

func (s standing) Admit(id cluster.Identity, leased bool) error {
	if !leased || s == (standing{id, gateClosed}) {
		return gated.err
	}
	return nil
}

func (p *puppet) Hold(f func(wiring.Standing) error) error {
	p.tick()
	var s standing
	p.locked(func() {
		s = p.standing
		p.holds++
	})
	defer p.locked(func() { p.holds-- })
	return f(s)
}

// A hook is a method with which the member's given code asks whether it may go on.
type hook string

const (
	start   hook = "Start"
	receive hook = "Receive"
	check   hook = "Check"
)

// A trial is one call of a hook.
type trial struct {
	hook          hook
	id            cluster.Identity
	before, after obstacle // after takes effect while the actor starts or handles the message
	startErr      error

	// These are its results, and are guarded by the puppet's mutex.
	runs      int // of the function that the hook was given
	wasHeld   bool
	returned  bool
	got, want string
	err       error
}

// run calls the hook of t, and waits until it has returned or is blocked.
func (p *puppet) run(t *trial) {
	p.locked(func() { p.standing = standing{t.id, t.before} })
	work := func() {
		p.locked(func() {
			t.runs++
			t.wasHeld = p.holds > 0
			p.standing.obstacle = t.after
		})
	}

	p.spawn(func() {
		var got, want string
		var err error
		switch t.hook {
		case start:
			var pid, started *actor.PID
			if t.startErr == nil {
				started = actor.NewPID(self.Address, t.id.String())
			}
			pid, err = p.member.Start(t.id, func() (*actor.PID, error) { work(); return started, t.startErr })
			got, want = fmt.Sprint(pid), fmt.Sprint(started)
		case receive:
			want = "hello"
			got, err = p.member.Receive(t.id, func() string { work(); return want })
		case check:
			err = p.member.Check(t.id)
		}
		p.locked(func() { t.returned, t.got, t.want, t.err = true, got, want, err })
	})
	synctest.Wait()
}

// try runs t, and ends the test if the hook breaks a rule.
func (p *puppet) try(t trial) {
	p.note("%s(%s) while %s", t.hook, t.id, t.before)
	p.run(&t)

	var leak story.Failure
	var isLeak bool
	p.locked(func() { isLeak = t.returned && t.before != none && (t.runs > 0 || t.err == nil) })
	if isLeak {
		leak = blame(p.ctx)
	}

	p.settle(func() {
		f := story.Failure{Read: "before-every-start-and-every-message"}
		switch {
		case !t.returned:
			f.Lesson = "The identity may never come back to this member. Return the reason, and let the caller's next attempt find the host."
			p.fail(f, "%s waited while %s.", t.hook, t.before)
		case isLeak && t.runs > 0:
			p.fail(leak, "%s let the actor of %s run while %s.", t.hook, t.id, t.before)
		case isLeak:
			p.fail(leak, "%s returned no error for %s while %s.", t.hook, t.id, t.before)
		case t.before == none:
			p.checkAdmitted(&t)
		}
	})
}

// checkAdmitted checks a trial that had no obstacle at first. The caller holds p.mu.
func (p *puppet) checkAdmitted(t *trial) {
	f := story.Failure{Read: "before-every-start-and-every-message"}
	if t.runs > 0 && t.after != none {
		p.note("before the actor has finished, %s", t.after)
	}

	switch {
	case t.runs == 0 && t.err != nil:
		f.Got, f.Want, f.Read = t.err, "no error", "who-may-host-an-identity"
		p.fail(f, "%s rejected %s, although this member is the owner, has a lease and is admitted by the gate.", t.hook, t.id)
	case t.hook == check:
	case t.runs != 1:
		p.fail(f, "%s called its function %d times instead of once.", t.hook, t.runs)
	case t.wasHeld:
		f.Lesson = "Hold keeps out the heartbeats and every other actor. Use Check, which has unlocked by the time it returns."
		p.fail(f, "%s let the actor run inside Hold.", t.hook)
	case t.err != nil && t.startErr == nil:
		f.Misconception = "a-second-check-is-safer"
		f.Got, f.Want = result(t.got, t.err), result(t.want, nil)
		f.Lesson = "An error from a hook becomes a refusal, which tells the caller that nothing has happened. It will try again."
		p.fail(f, "%s returned an error after the actor had run.", t.hook)
	case t.got != t.want || !errors.Is(t.err, t.startErr):
		f.Got, f.Want = result(t.got, t.err), result(t.want, t.startErr)
		p.fail(f, "%s did not return the result of its function.", t.hook)
	}
}

// blame explains why an actor has run where it must not. It tries each hook against each obstacle, on a member of its own.
func blame(ctx context.Context) story.Failure {
	p := newPuppet(context.WithoutCancel(ctx))
	defer p.cancel()
	passes := func(h hook, o obstacle) (passed bool) {
		t := &trial{hook: h, id: user(1), before: o, after: o}
		p.run(t)
		p.locked(func() { passed = t.runs > 0 || t.returned && t.err == nil })
		return passed
	}
	const who, when = "who-may-host-an-identity", "before-every-start-and-every-message"

	switch {
	case passes(check, moved) && passes(check, expired) && passes(check, gateClosed):
		return story.Failure{Lesson: "admit still admits everything. Ask Placement, the lease and the gate.", Read: who}
	case passes(check, moved):
		return story.Failure{
			Misconception: "the-gate-knows-the-owner", Read: who,
			Lesson: "The gate only waits for failed members. It doesn't check that the view assigns the identity to this one.",
		}
	case passes(check, expired):
		return story.Failure{
			Misconception: "the-gate-knows-the-lease", Read: who,
			Lesson: "A member that is cut off keeps its old view, so only its lease can stop it. The gate knows only what admit tells it.",
		}
	case passes(check, gateClosed):
		return story.Failure{
			Misconception: "a-lease-is-enough", Read: who,
			Lesson: "Your own lease says nothing about the previous owner's, which may still be valid. Only the gate waits for that.",
		}
	case passes(check, ownerless):
		return story.Failure{Lesson: "If Owner fails, this member is not the owner.", Read: who}
	}

	for _, o := range obstacles {
		switch starts, receives := passes(start, o), passes(receive, o); {
		case starts && receives:
			return story.Failure{Lesson: "admit is right, but Start and Receive must call m.Check before they let the actor run.", Read: when}
		case starts:
			return story.Failure{
				Misconception: "a-start-is-harmless", Read: when,
				Lesson: "An actor loads its state when it starts, and the old host may still change that state. Ask before the start.",
			}
		case receives:
			return story.Failure{
				Misconception: "admitted-once-is-admitted", Read: when,
				Lesson: "A view can change and a lease can expire at any time, and a busy actor is never idle. Ask before each message.",
			}
		}
	}
	return story.Failure{Lesson: "An earlier answer of admit says nothing about now. Ask every time.", Read: when}
}
