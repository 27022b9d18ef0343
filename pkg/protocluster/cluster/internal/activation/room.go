package activation

import (
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// This file answers whether an identity on this member has room for a one-way message, whether or not it is active.

// failedPart is the part of a kind's limit that the identities whose own start has failed may hold, beside the others.
const failedPart = 4

// CheckRoom returns an error that matches [actor.ErrMailboxFull] if id is full.
func (p *Parking) CheckRoom(id Identity, access grains.Access, unsaved grains.Unsaved) error {
	found, err := p.System.Internal(bridge.Key{}).CheckRoom(id.Grain(), access, unsaved)
	if found {
		return err
	}

	var parked backlog
	p.with(id, func(w *queue) { parked = w.messages }) // only its counts are read
	return p.checkParked(id, &parked, access, unsaved)
}

// checkParked is like CheckRoom for an identity that is not active, and has the given messages.
func (p *Parking) checkParked(id Identity, parked *backlog, access grains.Access, unsaved grains.Unsaved) error {
	policy, mailboxLimit := p.limits(id.Kind)
	claim := grains.Claim{Access: access, Held: parked.Bytes(), Queued: parked.Len(), MailboxLimit: mailboxLimit, Unsaved: unsaved}
	return actor.Internal(bridge.Key{}).NoRoom(policy, claim)
}

// UseReserve is like CheckRoom, for a sender that is in a cycle. If id has room, it joins that cycle, so that it can pass the
// excess on.
func (t *Table) UseReserve(id Identity) error {
	if err := t.Parking.CheckRoom(id, grains.InCycle, grains.Unsaved{}); err != nil {
		return err
	}
	if a := t.get(id); a != nil {
		a.JoinCycle()
	}
	return nil
}

// InCycle reports whether a full grain has been waiting for a, while a was waiting for that grain's room. From then on, the messages of a
// may use the reserves of their receivers; see [grains.InCycle].
func (a *Activation) InCycle() bool { return a.inCycle.Load() }

// JoinCycle makes InCycle report true.
func (a *Activation) JoinCycle() { a.inCycle.Store(true) }

// NeedsStart reports whether id must start before this member takes new one-way messages for it. That is so while failed starts have
// used up their part of the kind's memory, because a message that has been accepted is never dropped.
func (t *Table) NeedsStart(id Identity) bool {
	failed := t.Parking.failed[id.Kind]
	if failed == nil || failed.Used() == 0 {
		return false
	}
	if policy, _ := t.Parking.limits(id.Kind); failed.Used() < policy.Room.Limit()/failedPart {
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
