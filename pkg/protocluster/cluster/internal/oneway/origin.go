package oneway

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// origins records which grains of this node have sent the messages in the window. The next activation of such a grain may be on
// another node, whose messages would overtake those. Sender.mu guards it.
type origins struct {
	byID  map[identity]*origin // each has a span
	spans map[key][]span       // in the order of each queue; none is empty
}

// An origin is a grain that has unconfirmed messages.
type origin struct {
	id        identity
	spans     int
	lastSent  time.Time
	confirmed chan struct{} // closed with its last span; nil until someone waits
}

// A span is a sequence of messages in a queue that no other origin's message interrupts.
type span struct {
	origin *origin
	end    uint64 // the window's Seq after its last message
}

// originOf returns the grain whose move should wait for e, which a sends to k, or nil if there is none. The argument a may be nil.
func originOf(a *activation.Activation, k key, e actor.Envelope) *identity {
	if a == nil || k.forwarded || a.ID == k.id { // a message to itself could be confirmed only after the move
		return nil
	}
	if _, relayed := e.Message.(*wire.Raw); relayed { // a topic keeps the order for each subscriber, and must not wait for any
		return nil
	}
	return &a.ID
}

// add records that the grain from has sent the latest message to k, after which the window has the given Seq.
func (o *origins) add(from identity, k key, seq uint64) {
	a := o.byID[from]
	if a == nil {
		a = &origin{id: from}
		o.byID[from] = a
	}
	a.lastSent = time.Now()

	spans := o.spans[k]
	if n := len(spans); n > 0 && spans[n-1].origin == a {
		spans[n-1].end = seq
		return
	}
	o.spans[k] = append(spans, span{a, seq})
	a.spans++
}

// trim removes the spans of k whose messages have left the window.
func (o *origins) trim(k key, holds func(k key, seq uint64) bool) {
	spans := o.spans[k]
	for ; len(spans) > 0 && !holds(k, spans[0].end); spans = spans[1:] {
		o.release(spans[0].origin)
	}

	if len(spans) == 0 {
		delete(o.spans, k)
	} else {
		o.spans[k] = spans
	}
}

func (o *origins) release(a *origin) {
	if a.spans--; a.spans > 0 {
		return
	}
	delete(o.byID, a.id)
	if a.confirmed != nil {
		close(a.confirmed)
	}
}

// Origins implements [activation.Forwarder].
func (s *Sender) Origins() []activation.Identity {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.origins.byID))
}

// AwaitOrigin implements [activation.Forwarder].
func (s *Sender) AwaitOrigin(ctx context.Context, id identity, patience time.Duration) {
	s.mu.Lock()
	a := s.origins.byID[id]
	if a == nil {
		s.mu.Unlock()
		return
	}
	if a.confirmed == nil {
		a.confirmed = make(chan struct{})
	}
	confirmed, until := a.confirmed, a.lastSent.Add(patience)
	s.mu.Unlock()

	_ = s.wait(ctx, until, confirmed) // the grain moves either way
}
