package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

// parkingLimit is the maximum number of parked messages per identity, not counting those
// returned by an activation.
const parkingLimit = 1024

// parking buffers messages for actors that have just stopped or moved, and forwards them
// to the identity's next activation.
type parking struct {
	*queues

	node *node
}

func newParking(n *node, tasks *background.Tasks) *parking {
	p := &parking{node: n}
	p.queues = newQueues(tasks, parkingLimit, p.deliver)
	return p
}

// missing parks a message addressed to a virtual actor that is not active on this node.
func (p *parking) missing(grain string, e actor.Envelope) (taken bool) {
	id, ok := parseGrain(grain)
	if !ok {
		return false
	}
	if _, pill := e.Message.(*actor.PoisonPill); pill {
		return true // it was meant for the activation that has already stopped
	}
	p.node.cache.Remove(id, p.node.here(id))
	if pause, cause := p.node.activations.failures.last(id); pause > 0 && e.Sender.IsFuture() {
		p.node.refuse(id, []actor.Envelope{e}, cause) // the caller can back off and retry by itself
		return true
	}
	return p.add(id, e)
}

// requeue parks the messages that a stopped activation left unhandled, ahead of any that
// arrived later.
func (p *parking) requeue(id Identity, es []actor.Envelope, progress bool) {
	back, many := nextHop(es, progress)
	p.node.refuse(id, many, errTooManyHops)
	if len(back) > 0 && !p.putBack(id, back) {
		p.node.refuse(id, back, ErrClosed)
	}
}

// deliver forwards the messages parked for id.
func (p *parking) deliver(ctx context.Context, id Identity) {
	_, err := p.node.call(ctx, id, func(pid *actor.PID) (any, error) {
		for _, e := range p.take(id) {
			p.forward(id, pid, e)
		}
		return nil, nil
	})
	if err != nil {
		p.node.refuse(id, p.take(id), err)
	}
}

// forward sends e to the activation at pid. A request from another node is not forwarded
// to a third. It is rejected instead, so that the caller retries on the new host and can
// track the outcome. So is a request with an idempotency key, which that host might ignore.
func (p *parking) forward(id Identity, pid *actor.PID, e actor.Envelope) {
	n, here, made := p.node, p.node.system.Address(), hopsOf(e)
	if pid.Address != here {
		made++
	}
	switch {
	case made > maxHops:
		n.refuse(id, []actor.Envelope{e}, errTooManyHops)
	case pid.Address != here && e.Sender.IsFuture() && (e.Sender.Address != here || hasKey(e)):
		n.refuse(id, []actor.Envelope{e}, fmt.Errorf("cluster: %s moved to %s", id.text(), pid.Address))
	default:
		_ = n.system.SendEnvelope(pid, withHops(e, made)) // a rejection is reported to the sender
	}
}

// refuse reports messages for id as not delivered, to their callers or as dead letters.
func (n *node) refuse(id Identity, es []actor.Envelope, cause error) {
	if !errors.Is(cause, actor.ErrNotDelivered) {
		cause = fmt.Errorf("%w: %w", actor.ErrNotDelivered, cause)
	}
	for _, e := range es {
		n.system.Refuse(n.here(id), e, cause)
	}
}

// here returns the PID that id has when it is active on this node.
func (n *node) here(id Identity) *actor.PID { return actor.NewPID(n.system.Address(), id.grain()) }

// A forwarded message carries a hop count in its header, so that nodes with different
// views cannot forward it forever.

const (
	// maxHops limits how often a message is forwarded between nodes, or returned by an
	// activation that stopped without handling anything.
	maxHops    = 16
	hopsHeader = "protocluster-hops"
)

// errTooManyHops is the error for a message that has exceeded maxHops.
var errTooManyHops = errors.New("cluster: message forwarded too many times, or every activation stopped before handling a message")

// hopsOf returns the hop count of e, or 0 if it is missing or malformed.
func hopsOf(e actor.Envelope) int {
	if e.Meta == nil {
		return 0
	}
	n, _ := strconv.Atoi(e.Meta.Header[hopsHeader])
	return n
}

// withHops returns e with its hop count set to n. It does not modify e.Meta.
func withHops(e actor.Envelope, n int) actor.Envelope {
	if hopsOf(e) == n {
		return e
	}
	meta := actor.Meta{Header: map[string]string{}}
	if e.Meta != nil {
		meta.Deadline, meta.Method = e.Meta.Deadline, e.Meta.Method
		maps.Copy(meta.Header, e.Meta.Header)
	}
	meta.Header[hopsHeader] = strconv.Itoa(n)
	e.Meta = &meta
	return e
}

// nextHop increments the hop counts of es, or resets them if the activation made
// progress. It returns the messages that exceed the limit separately.
func nextHop(es []actor.Envelope, progress bool) (next, many []actor.Envelope) {
	next = es[:0]
	for _, e := range es {
		n := hopsOf(e) + 1
		if progress {
			n = 0
		}
		if n > maxHops {
			many = append(many, e)
			continue
		}
		next = append(next, withHops(e, n))
	}
	return next, many
}
