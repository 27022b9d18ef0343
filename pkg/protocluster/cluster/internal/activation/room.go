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
func (mb *MessageBuffer) CheckRoom(id Identity, unsaved grains.Unsaved) error {
	policy, _ := mb.limits(id.Kind)
	request := mb.quotaRequest(id)
	request.Unsaved = unsaved
	return actor.Internal(hooks.Key{}).CheckQuota(policy, request)
}

// Backlog returns the bytes of the one-way messages that wait for id, and its [grains.MemoryQuota.Fill].
func (mb *MessageBuffer) Backlog(id Identity) (bytes int64, fill float64) {
	policy, _ := mb.limits(id.Kind)
	request := mb.quotaRequest(id)
	return request.Held, policy.Quota.Fill(request)
}

// quotaRequest returns what an ordinary message for id asks of its quota.
func (mb *MessageBuffer) quotaRequest(id Identity) grains.QuotaRequest {
	request, isActive := mb.System.Internal(hooks.Key{}).QuotaRequest(id.Grain())
	if !isActive {
		mb.with(id, func(w *queue) { request.Held, request.Queued = w.messages.Bytes(), w.messages.Len() })
		_, request.MailboxLimit = mb.limits(id.Kind)
	}
	return request
}

// checkRoomToBuffer returns an error if e doesn't fit behind the messages that are buffered for id.
func (mb *MessageBuffer) checkRoomToBuffer(id Identity, e actor.Envelope, ahead *messageQueue, promised bool) error {
	if isFuture(e.Sender) {
		if ahead.Len() >= maxWaitingRequests {
			return actor.ErrMailboxFull
		}
		return nil
	}

	actors, access := actor.Internal(hooks.Key{}), grains.Ordinary
	if promised {
		access = grains.Promised
	} else if actors.Forwarded(e) {
		access = grains.Forwarded
	}
	policy, mailboxLimit := mb.limits(id.Kind)
	request := grains.QuotaRequest{Access: access, Held: ahead.Bytes(), Queued: ahead.Len(), MailboxLimit: mailboxLimit}
	return actors.CheckQuota(policy, request)
}

// weightOf returns the bytes that e counts while it is buffered for id. A request counts none.
func (mb *MessageBuffer) weightOf(id Identity, e actor.Envelope) int64 {
	if isFuture(e.Sender) {
		return 0
	}
	policy, _ := mb.limits(id.Kind)
	return actor.Internal(hooks.Key{}).Cost(policy, e)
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
