package explore

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// External implements testkit.External.
func External[Q, R any](ctx context.Context, system string, request Q, call func(context.Context, Q) (R, error)) (R, error) {
	x := newExchange(ctx, cmp.Or(system, "external"))
	if x == nil {
		return call(ctx, request)
	}
	var none R
	if err := x.request(ctx, messageText("", request)); err != nil {
		return none, err
	}
	response, err := call(ctx, request)
	if err := x.respond(ctx, describeResult(response, err), err != nil); err != nil {
		return none, err
	}
	return response, err
}

// trials holds the running trials by the number of their bubble. It is global because a call with
// context.Background() has nothing else that leads to its trial.
var trials sync.Map //nolint:gochecknoglobals // see above

// workloadKey is a context key that has a value in Scenario.Run and Scenario.Check.
type workloadKey struct{}

// An exchange is one call to an external system during a trial.
type exchange struct {
	trial  *trial
	hooks  *nodeHooks // nil unless a member makes the call
	system string
	event  event // the fields that the request and the response share
}

// newExchange returns nil if the caller is not part of a trial.
func newExchange(ctx context.Context, system string) *exchange {
	x := &exchange{system: system, event: event{lane: "background", system: system}}
	x.hooks, _ = ctx.Value(hooksKey{}).(*nodeHooks)
	if x.hooks != nil {
		x.trial = x.hooks.trial
	} else if x.trial, x.hooks = locateCaller(); x.trial == nil {
		return nil
	}
	if x.hooks != nil {
		x.event.lane = x.trial.lane(x.hooks.node)
	} else if ctx.Value(workloadKey{}) != nil {
		x.event.lane = clientLane
	}
	x.event.identity, _ = cluster.IdentityOf(ctx)
	x.event.call = x.trial.newCall()
	return x
}

// locateCaller returns the trial of the calling goroutine, if any. It also returns a member's hooks if
// the goroutine or its creator has run one of that member's handlers.
func locateCaller() (r *trial, h *nodeHooks) {
	trials.Range(func(_, _ any) bool { // so that the stack is read only while a trial is running
		g := currentGoroutine()
		if v, ok := trials.Load(g.bubble); ok {
			r = v.(*trial)
			r.locked(func() { h = cmp.Or(r.workers[g.id], r.workers[g.creator]) })
		}
		return false
	})
	return r, h
}

// request returns an error if the request does not reach the system.
func (x *exchange) request(ctx context.Context, text string) error {
	if x.hooks != nil {
		x.trial.delay(ctx, x.hooks.node, maxStepDelay, fmt.Sprint(x.event.identity, x.system))
	}
	e := x.event
	e.kind, e.text, e.work = eventRequest, text, x.system+" "+text
	return x.transmit(ctx, beforeRequest, e)
}

// respond returns an error if the response does not reach the caller.
func (x *exchange) respond(ctx context.Context, text string, failed bool) error {
	e := x.event
	e.kind, e.text, e.failed = eventResponse, text, failed
	return x.transmit(ctx, beforeResponse, e)
}

// transmit crosses b, and records the message e.
func (x *exchange) transmit(ctx context.Context, b faultPoint, e event) error {
	if h := x.hooks; h != nil {
		e.lost = x.trial.cross(ctx, h.node, b, cluster.Identity{Kind: x.system}, e.call)
		if h.exitIfKilled(); h.killed() {
			return fmt.Errorf("%w: the member was killed", context.Canceled)
		}
		x.trial.locked(func() { e.lost = e.lost || b == beforeRequest && x.trial.disrupted[x.system] })
	}
	if x.trial.record(e); e.lost {
		return cmp.Or(ctx.Err(), fmt.Errorf("the connection to %s broke before a response arrived", x.system))
	}
	return nil
}
