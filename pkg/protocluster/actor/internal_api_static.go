package actor

import (
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// Internal is like [System.Internal], for the options and operations that need no System.
func Internal(hooks.Key) statics { return statics{} } //nolint:revive // unexported, to stay out of the docs

// statics is like internals, for the operations that need no System.
type statics struct{}

// WithMailboxHandoff replaces any AfterStop hook; see the fields of mailboxHandoff.
func (statics) WithMailboxHandoff(older func(self *PID) messageQueue, stopped func(*PID, error, bool, messageQueue)) PropsOption {
	return withMailboxHandoff(&mailboxHandoff{older: older, stopped: stopped})
}

func (statics) IsFuture(pid *PID) bool { return pid.isFuture() }

// AsStarted returns a context for a *Started handler that runs in place of the message of c.
func (statics) AsStarted(c Context) Context {
	return Context{cell: c.cell, message: new(Started), number: c.number}
}

func (statics) PrependMessages(c Context, b messageQueue) { c.cell.prependMessages(b) }

// Limits returns the overload policy of the virtual actors with the given props, and their mailbox limit, or zero.
func (statics) Limits(p *Props) (policy *grains.Shedding, mailboxLimit int) {
	return p.shedding, p.mailboxLimit
}

func (statics) CheckQuota(policy *grains.Shedding, c grains.QuotaRequest) error {
	return checkQuota(policy, c)
}

func (statics) Cost(policy *grains.Shedding, e Envelope) int64 { return queuedBytes(policy, e) }

func (statics) Forwarded(e Envelope) bool { return e.forwarded() }
