package grains

import (
	"math"
	"sync/atomic"
)

const (
	// DefaultMaxBytes is the default limit on the one-way messages that wait for one identity.
	DefaultMaxBytes = 64 << 20
	// MessageCost is the least that a waiting one-way message weighs.
	MessageCost = 128
	// WaitCost is the memory of a goroutine that waits for an identity, with its activation or queue.
	WaitCost = 16 << 10

	// kindFactor is how many identities can reach their own limit before their kind reaches its.
	kindFactor = 4
	// The last 1/reservePart of a quota is its reserve, in which an identity may hold only 1/reserveShare of what is free. Long
	// backlogs therefore stop growing while short ones still can. Choudhury & Hahne, "Dynamic queue length thresholds", 1998.
	reservePart, reserveShare = 16, 64
)

// Hops is the header that counts how often a message has been forwarded. A one-way message that has it was accepted earlier.
const Hops = "protocluster-hops" // part of the wire protocol

// BufferedBytes is the key of a virtual actor's props value, an int64, that holds the bytes of the messages that were buffered for it when
// it was spawned. They count toward its limit while it starts, or each failed start would add a mailbox full to them.
type BufferedBytes struct{}

// A MemoryQuota counts the memory that one kind's waiting one-way messages and stalled saves hold on one member. It limits that memory
// only by refusing new messages. It is safe for concurrent use.
type MemoryQuota struct {
	MaxBytes int // the limit for one identity; constant

	used atomic.Int64
}

// Limit returns the limit for all identities together.
func (r *MemoryQuota) Limit() int64 {
	return kindFactor * min(max(int64(r.MaxBytes), DefaultMaxBytes), math.MaxInt64/kindFactor)
}

// Add counts bytes, which is negative for memory that has been freed.
func (r *MemoryQuota) Add(bytes int64) { r.used.Add(bytes) }

// Used returns the bytes that are counted.
func (r *MemoryQuota) Used() int64 { return r.used.Load() }

// An Access says how far a one-way message may exceed the limits of its receiver.
type Access uint8

const (
	// Ordinary messages may not exceed them.
	Ordinary Access = iota
	// Forwarded is for a message that another member has accepted. The limits on bytes are twice as high, so that the backlogs of that
	// member fit beside those that have formed here. Their number has no limit.
	Forwarded
	// Promised is for a message whose room has been checked earlier. No limit applies.
	Promised
)

// A QuotaRequest is a one-way message that asks to be queued. Its own size is irrelevant, so an identity is either full or not, and can
// exceed a limit by one message.
type QuotaRequest struct {
	Access Access
	Held   int64 // the bytes that its identity already holds
	// Queued is the number of messages that its identity already holds. MailboxLimit is their limit, or zero if there is none.
	Queued, MailboxLimit int

	Unsaved Unsaved
}

// Unsaved counts the messages that a sender holds for one receiver until its saves. They count toward the receiver's own limits for
// that sender alone, so a slow handler or an outage blocks no other.
type Unsaved struct {
	Messages, Bytes int
	Earlier         bool // some belong to steps that have ended, whose save the sender can wait for
}

// weigh returns what n, one of the counts of u, counts toward limit. Other senders can't see it, and may fill the receiver meanwhile,
// so a batch of steps must be saved before it has an eighth. A handler can't wait for its own step, which therefore uses at most half.
func (u Unsaved) weigh(n, limit int) int {
	if u.Earlier {
		return 8 * n
	}
	return min(n, limit/2)
}

// scaled returns bytes as they count toward the limits for c.
func (c QuotaRequest) scaled(bytes int64) int64 {
	switch c.Access {
	case Ordinary:
		return bytes
	case Forwarded:
		return bytes / 2
	default:
		return 0
	}
}

// ExceedsMailbox reports whether the identity of c has reached its limit on the number of messages.
func (c QuotaRequest) ExceedsMailbox() bool {
	queued := c.Queued + c.Unsaved.weigh(c.Unsaved.Messages, c.MailboxLimit)
	return c.MailboxLimit > 0 && c.Access == Ordinary && queued >= c.MailboxLimit
}

// Exceeds reports whether the identity of c has reached its own limit on bytes.
func (r *MemoryQuota) Exceeds(c QuotaRequest) bool {
	held := c.Held + int64(c.Unsaved.weigh(c.Unsaved.Bytes, r.MaxBytes))
	return c.scaled(held) >= int64(r.MaxBytes)
}

// FullFor reports whether the kind has no more room for c.
func (r *MemoryQuota) FullFor(c QuotaRequest) bool {
	free := r.Limit() - c.scaled(r.Used())
	return free <= r.Limit()/reservePart && c.Held*reserveShare >= free
}

// Fill returns the part of its nearest limit that the identity of c uses. That is 1 or more if it is full.
func (r *MemoryQuota) Fill(c QuotaRequest) float64 {
	fill := float64(c.Held) / float64(r.MaxBytes)
	if c.MailboxLimit > 0 {
		fill = max(fill, float64(c.Queued)/float64(c.MailboxLimit))
	}
	if r.FullFor(c) {
		fill = max(fill, 1, float64(r.Used())/float64(r.Limit()))
	}
	return fill
}
