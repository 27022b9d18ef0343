package activation

import (
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file answers whether an identity on this member has room for a one-way message, whether or not it is active.

// failedPart is the part of a kind's limit that the identities whose own start has failed may hold, beside the others.
const failedPart = 4

// CheckRoom returns an error that matches [actor.ErrMailboxFull] if id is full for a sender with the given unsaved messages.
func (p *MessageBuffer) CheckRoom(id Identity, unsaved grains.Unsaved) error {
	policy, _ := p.limits(id.Kind)
	claim := p.quotaRequest(id)
	claim.Unsaved = unsaved
	return actor.Internal(hooks.Key{}).NoRoom(policy, claim)
}

// Backlog returns the bytes of the one-way messages that wait for id, and its [grains.MemoryQuota.Fill].
func (p *MessageBuffer) Backlog(id Identity) (bytes int64, fill float64) {
	policy, _ := p.limits(id.Kind)
	claim := p.quotaRequest(id)
	return claim.Held, policy.Quota.Fill(claim)
}

// quotaRequest returns the claim of an ordinary message on id.
func (p *MessageBuffer) quotaRequest(id Identity) grains.QuotaRequest {
	claim, isActive := p.System.Internal(hooks.Key{}).Claim(id.Grain())
	if !isActive {
		p.with(id, func(w *queue) { claim.Held, claim.Queued = w.messages.Bytes(), w.messages.Len() })
		_, claim.MailboxLimit = p.limits(id.Kind)
	}
	return claim
}

// checkBuffered is like CheckRoom for an identity that is not active, and has the given messages.
func (p *MessageBuffer) checkBuffered(id Identity, parked *messageQueue, access grains.Access) error {
	policy, mailboxLimit := p.limits(id.Kind)
	claim := grains.QuotaRequest{Access: access, Held: parked.Bytes(), Queued: parked.Len(), MailboxLimit: mailboxLimit}
	return actor.Internal(hooks.Key{}).NoRoom(policy, claim)
}

// NeedsStart reports whether id must start before this member takes new one-way messages for it. That is so while failed starts have
// used up their part of the kind's memory, because a message that has been accepted is never dropped.
func (t *Table) NeedsStart(id Identity) bool {
	failed := t.Buffer.failed[id.Kind]
	if failed == nil || failed.Used() == 0 {
		return false
	}
	if policy, _ := t.Buffer.limits(id.Kind); failed.Used() < policy.Quota.Limit()/failedPart {
		return false
	}
	a := t.get(id)
	return a == nil || !a.hasStarted()
}

// InTransition reports whether a is starting or ending. Its handler must then wait for no start, which may in turn be waiting for a.
func (a *Activation) InTransition() bool {
	a.table.mu.Lock()
	defer a.table.mu.Unlock()
	return a.life.start != serving || a.life.ending()
}

// IsOwnFault reports whether err shows that an actor's own code has made its start fail.
func (c *Config) IsOwnFault(err error) bool {
	return c.Errors.IsFailed(err) && !c.StoreFailed(err) && !errors.Is(err, actor.ErrOverloaded)
}

// Shed rejects e if it is a request that would activate id while the node or the kind's store is
// overloaded, and reports whether it did.
func (t *Table) Shed(id Identity, e actor.Envelope) bool {
	kind, system := t.Kinds[id.Kind], t.System.Internal(hooks.Key{})
	if kind == nil || !system.Strained(kind.Props) || t.get(id) != nil {
		return false
	}
	err := system.AdmitStart(kind.Props, e)
	if err != nil {
		system.Refuse(PID(id, t.System.Address()), e, err)
	}
	return err != nil
}
