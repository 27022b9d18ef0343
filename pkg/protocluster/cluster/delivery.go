package cluster

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/timers"
)

// delivery is one call on its way: it finds the activation and hands over the message, and
// does both again, after a pause, while that was definitely not done.
type delivery struct {
	*node
	call   *Call
	id     Identity
	until  time.Time     // zero if a context sees to that
	direct bool          // the next try may be a direct request
	failed *RequestError // what was tried
}

func newDelivery(ctx context.Context, n *node, call *Call, began time.Time) *delivery {
	return &delivery{node: n, call: call, id: call.ID, until: n.until(ctx, began), failed: &RequestError{ID: call.ID, began: began}}
}

// send hands the message over, and waits for nothing.
func (d *delivery) send(ctx context.Context) (any, error) {
	e := actor.Envelope{Message: d.call.outbound()}
	if d.call.header != nil || d.call.Method != "" {
		e.Meta = &actor.Meta{Header: d.call.headers(), Method: d.call.Method}
	}
	return d.deliver(ctx, func(pid *actor.PID) (any, error) { return nil, d.system.TrySendEnvelope(pid, e) })
}

// ask asks, after a try with pid that came to err, unless pid is nil.
func (d *delivery) ask(ctx context.Context, pid *actor.PID, err error) (reply any, why error) {
	defer d.stats.calls.end(d.id.Kind, d.failed.began, &why)
	if pid == nil {
		end, _, _ := timers.End(ctx, d.until)
		d.direct = end.Sub(d.failed.began) >= leastForDirect
	} else if err = d.fail(ctx, pid, err); err != nil {
		return nil, err
	}
	message, meta := d.call.outbound(), &actor.Meta{Header: d.call.headers(), Method: d.call.Method}
	return d.deliver(ctx, func(pid *actor.PID) (any, error) { return d.system.AskWith(ctx, d.until, pid, message, meta) })
}

// deliver delivers to id, again while that was definitely not done, until ctx ends.
func (d *delivery) deliver(ctx context.Context, to func(pid *actor.PID) (any, error)) (any, error) {
	if err := cmp.Or(d.config.checkIdentity(d.id), d.id.Validate()); err != nil {
		return nil, err
	}
	if err := d.config.checkHeader(d.call); err != nil {
		return nil, d.fail(ctx, nil, err)
	}
	for try := ctx; ; d.direct = false {
		pid, direct, err := d.locate(try, d.until, d.id, d.direct)
		var reply any
		if err == nil {
			reply, err = to(pid)
		}
		if direct {
			pid, reply, err = d.directReply(d.id, pid, reply, err)
		}
		if err == nil {
			return reply, nil
		} else if away, ok := err.(*turnedAway); ok { //nolint:errorlint // it is not wrapped
			try = away.in(ctx)
			continue
		}
		if err = d.fail(ctx, pid, err); err != nil {
			return nil, err
		}
		try = ctx
	}
}

// fail takes note of a try that came to err, with pid if that was found. It returns
// nil after a pause if there is to be another, or why the call ends.
func (d *delivery) fail(ctx context.Context, pid *actor.PID, err error) error {
	if pid != nil {
		if _, own := errors.AsType[*actor.ReplyError](err); own {
			return err
		}
		d.cache.Remove(d.id, pid)
	}
	d.failed.note(d.View(), pid, err)
	if d.cluster.node.Load() != d.node {
		return d.failed.because(ErrClosed)
	}
	if !d.failed.transient(d.call.Idempotent) {
		return d.failed.final()
	}
	if why := d.pause(ctx, err); why != nil {
		return d.failed.because(why)
	}
	d.stats.retries.Add(1)
	return nil
}

// pause waits until another try is worth while after one that came to err, or says why
// there is none. If a host was missing it waits for one, unless this node leaves and none is
// about to join; else for a moment, or until there is another view, in which it may go
// elsewhere.
func (d *delivery) pause(ctx context.Context, err error) error {
	hosted := func(v *View) bool { return len(v.Hosts(d.id.Kind)) > 0 }
	joins := func(m Member) bool { return m.Status == Joining && m.Hosts(d.id.Kind) }
	if _, nowhere := errors.AsType[*NoHostError](err); !nowhere || hosted(d.View()) {
		_, changed := d.cluster.view.Load()
		return pauseAfter(ctx, d.until, d.failed.Tries, err, changed)
	}
	ctx, cancel := timers.Bound(ctx, d.until)
	defer cancel()
	for view := range d.cluster.Views(ctx) {
		switch {
		case hosted(view):
			return nil
		case d.node.Self().Status == Leaving && !slices.ContainsFunc(view.Members, joins):
			return err // members that leave together would wait for each other
		}
	}
	return ctx.Err()
}

// transient reports whether another try may end otherwise, and is allowed.
func (e *RequestError) transient(idempotent bool) bool {
	_, failed := errors.AsType[*ActivationError](e.Err)
	_, cycle := errors.AsType[*actor.CycleError](e.Err)
	nobody, nowhere := errors.AsType[*NoHostError](e.Err)
	if failed || cycle || nowhere && nobody.swapped() || errors.Is(e.Err, actor.ErrPermanent) {
		return false
	}
	return errors.Is(e.Err, actor.ErrNotDelivered) || idempotent && errors.Is(e.Err, actor.ErrUnknownOutcome)
}
