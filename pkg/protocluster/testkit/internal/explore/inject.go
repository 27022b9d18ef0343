package explore

import (
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

const (
	// faultTime is how long a fault normally lasts. It exceeds a member's lease and TTL, the time for
	// which the store is retried, and the default request timeout.
	faultTime = 6 * time.Second
	// maxBackoff is the longest wait before package state retries a posted message or reminder.
	maxBackoff = time.Minute
	// Calls are delayed by up to maxCallDelay, and other steps by up to maxStepDelay.
	maxCallDelay, maxStepDelay = 10 * time.Millisecond, 100 * time.Microsecond

	storeLane, clientLane = "store", "client"
)

// delay blocks for a time that depends only on the schedule's order and on key. Virtual time
// advances only when every goroutine is blocked, so this puts concurrent steps in a
// reproducible order, and lets everything that happened earlier take effect.
func (r *trial) delay(ctx context.Context, n *rig.Node, limit time.Duration, key string) {
	h := fnv.New64a()
	_, _ = fmt.Fprint(h, r.plan.order, " ", key, " ", r.plan.order)        // never fails
	block(ctx, n, time.Microsecond+time.Duration(h.Sum64()%uint64(limit))) //nolint:gosec // limit is positive
}

// block waits for d, even if ctx is done.
func block(ctx context.Context, n *rig.Node, d time.Duration) {
	_ = wait(context.WithoutCancel(ctx), n, d) // cannot fail
}

// wait waits for d, or until ctx is done. It uses a future, which frees the worker of a handler.
func wait(ctx context.Context, n *rig.Node, d time.Duration) error {
	f := n.System().NewFuture(0)
	time.AfterFunc(d, func() { f.Complete(true) })
	_, err := f.Wait(ctx)
	return err
}

// cross is called when id reaches b on n. It injects the fault that is scheduled there, and
// blocks while n is paused. It reports whether the caller must lose the message. The node may
// have been killed by the time cross returns.
func (r *trial) cross(ctx context.Context, n *rig.Node, b faultPoint, id cluster.Identity, call int) (lost bool) {
	r.delay(ctx, n, maxStepDelay, fmt.Sprint(b, id))
	r.awaitResume(ctx, n)
	f, ok := r.reach(n, b, id, call)
	switch {
	case !ok:
		return false
	case f.action != hold:
		block(ctx, n, time.Microsecond) // let the fault take effect
	case b.external():
		lost = wait(ctx, n, f.duration()) != nil // the caller may time out
	default:
		block(ctx, n, f.duration())
	}
	r.awaitResume(ctx, n)
	return lost || f.action == lose
}

func (r *trial) awaitResume(ctx context.Context, n *rig.Node) {
	var until time.Time
	r.locked(func() { until = r.paused[n] })
	if d := time.Until(until); d > 0 {
		block(ctx, n, d)
	}
}

// reach counts a point, and injects the fault that is scheduled there, if any.
func (r *trial) reach(n *rig.Node, b faultPoint, id cluster.Identity, call int) (injection, bool) {
	f, lane, ok := r.due(n, b, id)
	if !ok {
		return f, false
	}
	r.recordLease(n)
	text, repair := r.inject(f, n)
	if b.external() {
		id = cluster.Identity{}
	}
	r.record(event{lane: lane, kind: eventFault, identity: id, call: call, text: text, fault: f})
	if repair != nil {
		r.repairs.Go(func() {
			r.record(event{lane: lane, kind: eventRecovery, text: repair()})
			r.locked(func() {
				delete(r.disrupted, lane)
				r.calmFrom(time.Now())
			})
		})
	}
	return f, true
}

// due counts a point, and returns the fault to inject there and the lane that it affects. A
// member or the store has only one fault at a time, so a second one is skipped.
func (r *trial) due(n *rig.Node, b faultPoint, id cluster.Identity) (f injection, lane string, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.armed || n.Killed.Load() {
		return f, "", false
	}
	r.counts[point{b, id, 0}]++
	p := point{b, id, r.counts[point{b, id, 0}]}
	r.points = append(r.points, p)
	i := slices.IndexFunc(r.plan.faults, func(f injection) bool { return f.at == p })
	if i < 0 {
		return f, "", false
	}
	if f, lane = r.plan.faults[i], r.lane(n); f.action == outage || f.action == lose && b == afterSave {
		lane = storeLane
	}
	if b.external() && (f.action == outage || f.action == lose || f.action == hold) {
		lane = id.Kind
	}
	if f.action != lose && f.action != hold {
		if r.disrupted[lane] {
			return f, "", false
		}
		r.disrupted[lane] = true
	}
	r.injected, r.lastFault = append(r.injected, f), len(r.points)
	if r.calmFrom(time.Now()); f.lasts != 0 || f.action == hold { // retries back off during a long fault
		r.calmFrom(time.Now().Add(f.duration() + min(f.duration(), maxBackoff)))
	}
	return f, lane, true
}

// inject starts a fault on n and describes it. If the fault lasts, inject also returns a
// function that ends it in due course and describes that.
func (r *trial) inject(f injection, n *rig.Node) (text string, repair func() string) {
	c := r.cluster
	switch f.action {
	case kill:
		n.Kill()
		return "killed", func() string { return r.restart(n, f.duration()) }
	case move:
		return "leaves gracefully", func() string {
			ctx, cancel := context.WithTimeout(r.t.Context(), rig.SettleTime)
			defer cancel()
			_ = n.Leave(ctx) // other faults may keep it from finishing the handoff
			n.Kill()
			return r.restart(n, f.duration())
		}
	case outage:
		if f.at.boundary.external() {
			return "goes down", f.after("is up again", func() {}) // requests are lost while its lane is disrupted
		}
		r.store.Down(nil)
		return "goes down", f.after("is up again", r.store.Up)
	case suspend:
		r.locked(func() {
			r.paused[n] = time.Now().Add(f.duration() + time.Microsecond) // handlers continue after the member has resumed
			c.Pause(n.Number)
		})
		return "paused", f.after("resumed", func() { r.locked(func() { c.Resume(n.Number) }) })
	case isolate:
		n.Isolate()
		return "partitioned from the other nodes", f.after("reconnected", func() { r.heal(n) })
	case hold:
		return fmt.Sprintf("%s delayed by %v", map[faultPoint]string{beforeReceive: "message", beforeRequest: "request",
			beforeResponse: "response"}[f.at.boundary], f.duration()), nil
	default:
		return map[faultPoint]string{beforeSend: "message lost", afterSave: "response lost", beforeReply: "reply lost",
			beforeRequest: "request lost", beforeResponse: "response lost"}[f.at.boundary], nil
	}
}

// after returns a function that calls end once f is over, and returns text.
func (f injection) after(text string, end func()) func() string {
	return func() string {
		<-time.After(f.duration())
		end()
		return text
	}
}

// heal reconnects n to all other nodes.
func (r *trial) heal(n *rig.Node) {
	r.locked(func() {
		for i := range r.cluster.All() {
			r.cluster.Heal(n.Number, i)
		}
	})
}

// restart waits for the given time, and then replaces a stopped member. It retries
// if another fault may have kept the member from joining.
func (r *trial) restart(old *rig.Node, after time.Duration) string {
	<-time.After(after)
	var n *rig.Node
	r.locked(func() { n = r.cluster.Replace(old.Number) })
	ctx, cancel := context.WithTimeout(r.t.Context(), rig.SettleTime)
	defer cancel()
	began := time.Now()
	err := n.Join(ctx)
	if err == nil {
		return "restarted"
	}
	var disturbed bool
	r.locked(func() { disturbed = r.disrupted[storeLane] || r.calmSince.After(began) })
	if disturbed {
		n.Kill()
		return r.restart(n, faultTime)
	}
	r.failWith(fmt.Errorf("the cluster did not recover: restarting %s: %w", r.lane(n), err))
	return "failed to restart"
}
