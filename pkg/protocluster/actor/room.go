package actor

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// This file counts the one-way messages in the mailbox of a virtual actor toward the [grains.Room] of its kind, and rejects those
// that don't fit. Counting costs an allocation, so an actor that is making progress has three kinds of messages that don't count:
//
//   - one that finds the actor idle, and so doesn't wait;
//   - the first grains.Unweighed, unless they are heavy;
//   - those below minWeight, which the mailbox limit bounds.
//
// While the actor is starting or stalled, every message counts.

const (
	minWeight   = 64
	heavyWeight = 1 << 10
	granule     = 4 << 10

	// stallRetry is how long the caller of a stalled actor should wait before it retries.
	stallRetry = 2 * time.Second
)

// sizeUnknown stands for the size of a message that has not been measured.
const sizeUnknown = -1

// unweighed returns the queue length up to which a one-way message is accepted without being counted, and its size.
func (c *cell) unweighed(message any) (length, size int) {
	length = c.checkFrom.unchecked(nil)
	if length == 0 || c.work.Load() == idle {
		return length, sizeUnknown
	}

	switch size = c.props.shedding.Size(message); {
	case size < minWeight:
		return defaultMailboxLimit, size
	case size >= heavyWeight:
		return 0, size
	}
	return length, size
}

// weigh counts the one-way message e, which has the given size, and returns the item to queue. It returns an error if e doesn't fit.
func (c *cell) weigh(e Envelope, size int) (item any, err error) {
	policy, forwarded := c.props.shedding, e.forwarded()
	if size == sizeUnknown {
		size = policy.Size(e.Message)
	}
	if forwarded || c.checkFrom.has(stalled|starting) {
		size = max(size, grains.MessageCost)
	}
	if size < minWeight {
		return e.Message, nil
	}

	m := c.ensureMeter()
	claim := grains.Claim{Size: int64(size), Held: m.bytes.Load(), Forwarded: forwarded}
	if c.checkFrom.has(starting) {
		parked, _ := c.props.Value(grains.ParkedBytes{}).(int64)
		claim.Held += parked
	}
	if err := noRoom(policy, claim); err != nil {
		return nil, err
	}

	m.count(claim.Size)
	return &sizedMessage{message: e.Message, size: claim.Size}, nil
}

// count adds bytes to those of the actor and of its kind. All actors of the kind contend for its counter, so that one gets only
// whole granules.
func (m *meter) count(bytes int64) {
	total := m.bytes.Add(bytes)
	if granules := total/granule - (total-bytes)/granule; granules != 0 {
		m.policy.Room.Add(granules * granule)
	}
}

// release stops counting item, and returns its message.
func (c *cell) release(item any) any {
	if w, ok := item.(*sizedMessage); ok {
		if w.size > 0 {
			c.meter.Load().count(-w.size)
		}
		return w.message
	}
	return item
}

// noRoom returns an error if c doesn't fit.
func noRoom(policy *grains.Shedding, c grains.Claim) error {
	var reason error
	switch room := policy.Room; {
	case room.Exceeds(c):
		reason = fmt.Errorf("%w: queued one-way messages exceed %d bytes; send fewer, or raise cluster.WithMaxQueuedBytes",
			ErrOverloaded, room.MaxBytes)
	case room.FullFor(c):
		reason = fmt.Errorf("%w: the kind's queued one-way messages fill the %d bytes that they may use on one member; "+
			"send fewer, or raise cluster.WithMaxQueuedBytes", ErrOverloaded, room.Limit())
	default:
		return nil
	}

	policy.Shed()
	return &RejectedError{Reason: reason, RetryAfter: admission.MinWait}
}

// forwarded reports whether e is a message without a waiting caller that another member has accepted and is passing on.
func (e Envelope) forwarded() bool {
	return e.Meta != nil && e.Meta.Header[grains.Hops] != "" && !e.Sender.isFuture()
}

// stall records that the actor cannot continue until its store recovers, and holds the given bytes meanwhile. It rejects
// requests until end is called, because they would only expire in its mailbox. Any goroutine may call it.
func (c *cell) stall(bytes int) (end func()) {
	m := c.ensureMeter()
	own := int64(bytes + grains.WaitCost)
	queued := int64(c.user.Len()+int(c.batched.Load())) * grains.MessageCost // the light ones don't count yet

	m.policy.Room.Add(own)
	m.count(queued)
	m.addStalls(1)
	return func() {
		m.addStalls(-1)
		m.count(-queued)
		m.policy.Room.Add(-own)
	}
}

func (m *meter) addStalls(n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stalls += n
	m.checkFrom.mark(stalled, m.stalls > 0)
}
