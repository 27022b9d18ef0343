package cluster

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/timers"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// delivery is one call in progress. It locates the activation and delivers the message,
// and retries both with backoff as long as the message is known not to have been
// executed.
type delivery struct {
	*node
	call   *Call
	id     Identity
	until  time.Time     // deadline; zero if the context has one
	direct bool          // the next attempt may be a direct request
	failed *RequestError // the failed attempts so far

	key          string // the generated idempotency key; empty until one is needed
	deduplicated bool   // the latest attempt had a key that its host honors
}

func newDelivery(ctx context.Context, n *node, call *Call, began time.Time) *delivery {
	return &delivery{node: n, call: call, id: call.ID, until: n.deadline(ctx, began), failed: &RequestError{ID: call.ID, began: began}}
}

// send delivers the message without waiting for a reply.
func (d *delivery) send(ctx context.Context) (any, error) {
	e := actor.Envelope{Message: d.call.outbound()}
	if d.call.header != nil || d.call.Method != "" {
		e.Meta = &actor.Meta{Header: d.call.headers(), Method: d.call.Method}
	}
	return d.deliver(ctx, func(pid *actor.PID) (_ any, err error) {
		e := e
		if raw, ok := e.Message.(*wire.Raw); ok && pid.Address == d.system.Address() { // no other node will decode it
			if e.Message, err = d.remote.Types().Decode(raw.Type, raw.Payload); err != nil {
				return nil, err
			}
		}
		return nil, d.system.TrySendEnvelope(pid, e)
	})
}

// ask delivers the message and waits for the reply.
func (d *delivery) ask(ctx context.Context) (any, error) {
	if d.failed.Tries == 0 {
		end, _, _ := timers.End(ctx, d.until)
		d.direct = end.Sub(d.failed.began) >= minDirectTimeout && d.mayGoDirect()
	}
	message, meta := d.call.outbound(), &actor.Meta{Header: d.call.headers(), Method: d.call.Method}
	return d.deliver(ctx, func(pid *actor.PID) (any, error) {
		keyed, err := d.withKey(pid, meta)
		if err != nil {
			return nil, err
		}
		return d.system.AskWith(ctx, d.until, pid, message, keyed)
	})
}

// deliver locates the activation and calls to with its PID. It retries transient failures
// until ctx is done.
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
		} else if bounced, ok := err.(*bouncedError); ok { //nolint:errorlint // the error is never wrapped
			try = bounced.in(ctx)
			continue
		}
		if err = d.fail(ctx, pid, err); err != nil {
			return nil, err
		}
		try = ctx
	}
}

// fail records an attempt that failed with err. The PID is nil if the lookup failed. If
// the call should be retried, fail backs off and returns nil. Otherwise it returns the
// call's final error.
func (d *delivery) fail(ctx context.Context, pid *actor.PID, err error) error {
	if pid != nil {
		if _, own := errors.AsType[*actor.ReplyError](err); own {
			return err
		}
		if !errors.Is(err, actor.ErrMailboxFull) { // otherwise the PID is right, and a lookup would add load
			d.cache.Remove(d.id, pid)
		}
	}
	d.failed.note(d.View(), pid, err)
	if d.cluster.node.Load() != d.node {
		return d.failed.because(ErrClosed)
	}
	if !d.retryable(ctx, err) {
		return d.failed.final()
	}
	if cause := d.pause(ctx, err); cause != nil {
		return d.failed.because(cause)
	}
	d.stats.retries.Add(1)
	return nil
}

// retryable reports whether to retry after err, the error of the latest attempt. Only a retry
// can resolve the unknown outcome of a deduplicated request, so such a request also waits out
// overload and failed activations, which are common while the database is down.
func (d *delivery) retryable(ctx context.Context, err error) bool {
	transient := d.failed.transient(d.call.Idempotent || d.deduplicated)
	if d.deduplicated && d.failed.unknown {
		_, failed := errors.AsType[*ActivationError](err)
		return transient || failed && !errors.Is(err, actor.ErrPermanent)
	}
	return transient && !d.overloaded(ctx, err)
}

// pause waits until a retry after err is worthwhile, or returns an error if there should
// be none. If no member hosts the kind, it waits for one, unless this node is leaving and
// no host is joining. Otherwise it backs off, but retries early when the view changes,
// since the identity may have moved.
func (d *delivery) pause(ctx context.Context, err error) error {
	hosted := func(v *View) bool { return len(v.Hosts(d.id.Kind)) > 0 }
	joins := func(m Member) bool { return m.Status == Joining && m.Hosts(d.id.Kind) }
	if _, nowhere := errors.AsType[*NoHostError](err); !nowhere || hosted(d.View()) {
		_, changed := d.cluster.view.Load()
		return backOff(ctx, d.until, d.failed.Tries, err, changed)
	}
	ctx, cancel := timers.Bound(ctx, d.until)
	defer cancel()
	for view := range d.cluster.Views(ctx) {
		switch {
		case hosted(view):
			return nil
		case d.node.Self().Status == Leaving && !slices.ContainsFunc(view.Members, joins):
			return err // members leaving together would otherwise wait for each other
		}
	}
	return ctx.Err()
}

// transient reports whether a retry is both safe and able to succeed.
func (e *RequestError) transient(idempotent bool) bool {
	_, failed := errors.AsType[*ActivationError](e.Err)
	_, cycle := errors.AsType[*actor.CycleError](e.Err)
	nobody, nowhere := errors.AsType[*NoHostError](e.Err)
	if failed || cycle || nowhere && nobody.swapped() || errors.Is(e.Err, actor.ErrPermanent) {
		return false
	}
	return errors.Is(e.Err, actor.ErrNotDelivered) || idempotent && errors.Is(e.Err, actor.ErrUnknownOutcome)
}
