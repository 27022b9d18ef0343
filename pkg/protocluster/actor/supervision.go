package actor

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
)

// A Directive is a supervisor's response to the failure of a child.
type Directive uint8

const (
	// DirectiveRestart replaces the child with a new instance that keeps the PID and
	// mailbox.
	DirectiveRestart Directive = iota
	// DirectiveResume continues with the next message and keeps the child's state. If the
	// producer itself failed, it acts as DirectiveStop.
	DirectiveResume
	// DirectiveStop stops the child.
	DirectiveStop
	// DirectiveEscalate makes the supervisor fail with the child's error.
	DirectiveEscalate
)

// A Strategy determines how a supervisor handles the failure of a child. The zero value
// restarts only that child, at most 10 times in 10 seconds.
type Strategy struct {
	// AllForOne applies the directive to all children instead of only the one that
	// failed.
	AllForOne bool
	// Decide chooses the directive for a failure, which is a [*PanicError]. If Decide is
	// nil, the child is restarted. If Decide panics, the failure is escalated.
	Decide func(reason error) Directive
	// MaxRestarts is the number of times a child may restart during Within before it is
	// stopped instead. Zero means 10, and a negative number means no limit. Failures that
	// several children escalate before their supervisor restarts count as one.
	MaxRestarts int
	// Within is the sliding window in which restarts are counted. Zero means 10 seconds.
	Within time.Duration
	// Backoff is the delay before the first restart in the window. It doubles with each
	// further restart, up to MaxBackoff, and has 10% jitter. Zero means no delay.
	Backoff time.Duration
	// MaxBackoff limits the delay before jitter is added. Zero means 30 seconds.
	MaxBackoff time.Duration
}

func (c *cell) strategy() *Strategy {
	if c.props.supervisor != nil {
		return c.props.supervisor
	}
	return &Strategy{}
}

// failure is an actor failure that awaits a directive.
type failure struct {
	reason      error
	incarnation uint64 // the instance that failed
	number      uint64 // system-wide sequence number
}

// pastFailure is an earlier failure that counts toward MaxRestarts.
type pastFailure struct {
	at          time.Time
	incarnation uint64
}

// childFailed applies the strategy to a child, unless c is about to stop the child
// anyway.
func (c *cell) childFailed(child *cell, f failure) {
	if c.phase == running || c.phase == windingDown || c.phase == failing || c.draining() {
		c.strategy().decide(c, child, f)
	}
}

// decide applies the strategy to a failure of child. It runs in the parent's turn or, for
// a root actor, whose parent is nil, in the child's.
func (s *Strategy) decide(parent, child *cell, f failure) {
	directive, delay := s.directive(child, f.reason), time.Duration(0)
	if directive == DirectiveEscalate {
		if parent != nil && !parent.draining() {
			parent.fail(f.reason)
			return
		}
		directive = DirectiveStop // the guardian has no supervisor, and a draining parent is already stopping
	}
	if directive == DirectiveRestart {
		limit, within := cmp.Or(s.MaxRestarts, 10), cmp.Or(s.Within, 10*time.Second)
		n := countFailure(parent, child, f.incarnation, within)
		if limit >= 0 && n > limit {
			child.system.logger.Error("actor: restart limit reached, stopping",
				"pid", child.pid.String(), "restarts", limit, "within", within)
			directive = DirectiveStop
		}
		delay = s.delay(n)
	}
	if !s.AllForOne || parent == nil {
		child.applyDirective(directive, delay, f)
		return
	}
	for c := range parent.extras.children {
		c.applyDirective(directive, delay, f)
	}
}

// directive calls Decide, and escalates if it panics.
func (s *Strategy) directive(child *cell, reason error) (d Directive) {
	if s.Decide == nil {
		return DirectiveRestart
	}
	defer func() {
		if v := recover(); v != nil {
			logs.Panic(child.system.logger, "actor: Decide panicked, escalating", v, "pid", child.pid.String())
			d = DirectiveEscalate
		}
	}()
	return s.Decide(reason)
}

// countFailure records a failure and returns how many instances of child have failed
// within the window. The history is stored in the parent, or in child if it is a root
// actor.
func countFailure(parent, child *cell, incarnation uint64, window time.Duration) int {
	historyOwner := child
	if parent != nil {
		historyOwner = parent
	}
	extras, now := historyOwner.ensureExtras(), time.Now()
	if extras.failures == nil {
		extras.failures = make(map[*cell][]pastFailure)
	}
	all := slices.DeleteFunc(extras.failures[child], func(p pastFailure) bool { return now.Sub(p.at) > window })
	if n := len(all); n == 0 || all[n-1].incarnation != incarnation {
		all = append(all, pastFailure{now, incarnation})
	}
	extras.failures[child] = all
	return len(all)
}

// delay returns the backoff before the nth restart in the window.
func (s *Strategy) delay(n int) time.Duration {
	d := backoff.Delay(n, s.Backoff, cmp.Or(s.MaxBackoff, 30*time.Second))
	return d - d/10 + rand.N(d/5+1)
}

func (c *cell) applyDirective(d Directive, delay time.Duration, f failure) {
	switch {
	case d == DirectiveResume:
		c.postSystem(inTurn(func() { c.resume(f.reason) }))
	case d == DirectiveStop:
		c.life.Stop()
		c.postSystem(inTurn(func() { c.beginStop(f.reason) }))
	case delay > 0:
		time.AfterFunc(delay, func() { c.postSystem(inTurn(func() { c.beginRestart(f.number) })) })
	default:
		c.postSystem(inTurn(func() { c.beginRestart(f.number) }))
	}
}

// fail suspends the actor until its supervisor issues a directive. A suspended actor can fail again when a child escalates.
func (c *cell) fail(reason error) {
	if c.phase >= restarting {
		return // a lifecycle handler called Goexit; continue the stop or restart
	}
	wasFinishing := c.phase == windingDown
	producerFailed := c.actor == nil
	c.phase = failing
	f := failure{reason: reason, incarnation: c.incarnation.Load(), number: c.system.sequence.Add(1)}

	switch {
	case wasFinishing, // it was about to stop anyway
		producerFailed && c.props.handoff != nil: // its AfterStop hook decides what happens next
		c.postSystem(inTurn(func() { c.beginStop(reason) }))
	case c.parent == nil:
		c.system.guardian.decide(nil, c, f)
	default:
		c.parent.postSystem(inTurn(func() { c.parent.childFailed(c, f) })) // a parent outlives its children
	}
}

// resume continues after a failure, and resumes any children that escalated. If the
// producer failed, there is no instance to resume, so the actor stops.
func (c *cell) resume(reason error) {
	switch {
	case c.phase != failing:
		return
	case c.actor == nil:
		c.beginStop(reason)
		return
	}
	c.phase = running
	if c.extras != nil {
		for child := range c.extras.children {
			child.postSystem(inTurn(func() { child.resume(reason) }))
		}
	}
}
