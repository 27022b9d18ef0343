package grains

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
)

const (
	// MailboxLimit is the default limit on the number of messages. It keeps a mailbox's queue under 32 MB.
	MailboxLimit = 1 << 20
	// UncountedMessages is the number of queued messages after which light one-way messages count toward the byte limit.
	UncountedMessages = 16
)

// Shedding is the overload policy of a kind's mailboxes. Passing a *Shedding to
// actor.WithValue, with any key, enables it. Its functions are called concurrently.
type Shedding struct {
	Deadlines bool         // reject requests that cannot be answered before their deadline
	Quota     *MemoryQuota // limits the one-way messages

	Store     *admission.Store // nil unless the kind has state
	WaitEpoch time.Time        // if not zero, the wait of each message is measured, relative to this time

	Tick    func(message any) bool   // reports whether a message is the library's own work, which is never dropped
	Size    func(message any) int    // estimates the memory that a message holds
	Waiting func(wait time.Duration) // reports the expected wait in a mailbox with a backlog
	Shed    func()                   // reports a rejected message
}

// Ping is the context key that marks the read of [Persistence.PingStore], of which only the error matters.
type Ping struct{}
