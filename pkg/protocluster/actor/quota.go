package actor

import (
	"fmt"
	"math"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file counts the one-way messages in the mailbox of a virtual actor toward the [grains.MemoryQuota] of its kind, and rejects those
// that don't fit. Counting costs an allocation, so an actor that is making progress counts neither a message that finds it idle, nor
// the first grains.UncountedMessages unless they are heavy. It also counts small messages in runs, of which the first pays for all.
//
// While the actor is starting or stalled, every message counts for itself.

const (
	heavyWeight = 1 << 10                      // bytes from which a message is heavy
	granule     = 4 << 10                      // the unit, in bytes, in which an actor reports to its kind's quota
	smallRun    = granule / grains.MessageCost // small messages in one run

	// stallRetry is how long the caller of a stalled actor should wait before it retries.
	stallRetry = 2 * time.Second
)

// weightUnknown stands for the weight of a message that has not been measured.
const weightUnknown = 0

// weightOf returns the bytes that a one-way message counts, wherever it waits for a virtual actor.
func weightOf(policy *grains.Shedding, message any) int64 {
	return int64(max(policy.Size(message), grains.MessageCost))
}

// uncountedLength returns the queue length up to which a one-way message is accepted without being counted, and its weight.
func (c *cell) uncountedLength(message any) (length int, weight int64) {
	length = c.screening.lengthFor(nil)
	if length == 0 || c.runState.Load() == idle {
		return length, weightUnknown
	}

	switch weight = weightOf(c.props.shedding, message); {
	case weight == grains.MessageCost && c.takePrepaid():
		return defaultMailboxLimit, weight
	case weight >= heavyWeight:
		return 0, weight
	}
	return length, weight
}

// takePrepaid reports whether an earlier small message has paid for one more.
func (c *cell) takePrepaid() bool {
	m := c.usage.Load()
	return m != nil && m.prepaid.Load() > 0 && m.prepaid.Add(-1) >= 0
}

// weigh counts the one-way message e, and returns the item to queue. It returns an error if e doesn't fit.
func (c *cell) weigh(e Envelope, weight int64, access grains.Access) (item any, err error) {
	if err := checkQuota(c.props.shedding, c.quotaRequest(access)); err != nil {
		return nil, err
	}

	m := c.ensureUsage()
	if weight == weightUnknown {
		weight = weightOf(c.props.shedding, e.Message)
	} else if weight == grains.MessageCost && access == grains.Ordinary {
		weight *= smallRun
		m.prepaid.Store(smallRun - 1)
	}
	m.count(weight)
	return &measuredMessage{message: e.Message, size: weight}, nil
}

// quotaRequest returns the request of one more one-way message for the memory quota.
func (c *cell) quotaRequest(access grains.Access) grains.QuotaRequest {
	request := grains.QuotaRequest{Access: access}
	if m := c.usage.Load(); m != nil {
		request.Held = m.bytes.Load()
	}
	if c.screening.has(starting) {
		buffered, _ := c.props.Value(grains.BufferedBytes{}).(int64)
		request.Held += buffered
	}
	return request
}

// QuotaRequest returns the quota request of an ordinary one-way message on the virtual actor with the given ID, and reports whether that
// exists.
func (i internals) QuotaRequest(id string) (request grains.QuotaRequest, found bool) {
	c := cellOf(i.s.registry.Get(id))
	if c == nil {
		return request, false
	}

	request = c.quotaRequest(grains.Ordinary)
	if c.limit > 0 {
		request.Queued, request.MailboxLimit = int(c.queued.Load()), int(c.limit)
	} else {
		request.Queued, request.MailboxLimit = c.mailbox.Len(), defaultMailboxLimit
	}
	return request, true
}

// postPromised is like post for a one-way message to a virtual actor, to which no limit applies.
func (c *cell) postPromised(e Envelope) error {
	c.queued.Add(1)
	return c.postScreened(e, weightUnknown, math.MaxInt, grains.Promised)
}

// count adds bytes to those of the actor and of its kind. All actors of the kind contend for its counter, so that one gets only
// whole granules.
func (m *mailboxUsage) count(bytes int64) {
	total := m.bytes.Add(bytes)
	if granules := total/granule - (total-bytes)/granule; granules != 0 {
		m.policy.Quota.Add(granules * granule)
	}
}

// uncount stops counting item, and returns its message.
func (c *cell) uncount(item any) any {
	if w, ok := item.(*measuredMessage); ok {
		if w.size > 0 {
			c.usage.Load().count(-w.size)
		}
		return w.message
	}
	return item
}

// checkQuota returns an error if c doesn't fit.
func checkQuota(policy *grains.Shedding, c grains.QuotaRequest) error {
	var reason error
	switch quota := policy.Quota; {
	case c.ExceedsMailbox():
		return &RejectedError{Reason: ErrMailboxFull}
	case quota.Exceeds(c):
		reason = fmt.Errorf("%w: queued one-way messages exceed %d bytes; send fewer, or raise cluster.WithMaxQueuedBytes",
			ErrOverloaded, quota.MaxBytes)
	case quota.FullFor(c):
		reason = fmt.Errorf("%w: the kind's queued one-way messages fill the %d bytes that they may use on one member; "+
			"send fewer, or raise cluster.WithMaxQueuedBytes", ErrOverloaded, quota.Limit())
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
	m := c.ensureUsage()
	own := int64(bytes + grains.WaitCost)
	m.policy.Quota.Add(own)
	m.addStalls(1)
	return func() {
		m.addStalls(-1)
		m.policy.Quota.Add(-own)
	}
}

func (m *mailboxUsage) addStalls(n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stalls += n
	m.screening.setCondition(stalled, m.stalls > 0)
}

// queuedBytes returns the bytes that e counts in a messageQueue. The policy is nil for an actor that is not virtual.
func queuedBytes(policy *grains.Shedding, e Envelope) int64 {
	switch {
	case e.Sender.isFuture():
		return 0 // only one-way messages count
	case policy == nil:
		return grains.MessageCost
	}
	return weightOf(policy, e.Message)
}
