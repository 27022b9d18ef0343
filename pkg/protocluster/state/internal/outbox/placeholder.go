package outbox

import (
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// A posted message that saves changes before its last step can be neither deleted, because its work
// is not done, nor delivered again, because the handler would repeat those changes. The transaction
// that saves them therefore replaces the message with a placeholder: a copy that is parked if it is ever
// delivered. The last step deletes the placeholder.
//
// A placeholder is a delayed message, so it blocks no others. Its payload type has a prefix, so that Erase doesn't
// delete it as it does other delayed messages, and an earlier release cannot decode and handle it.

var errHandlerAbandoned = errors.New("the actor stopped before the handler had finished")

// Record returns what a step of p must add to its transaction: the ID of a row to delete, and a placeholder to add. Either may
// be missing. The argument erases reports whether the step erases the identity.
func (p *Attempt) Record(record commit.Record, erases bool, now time.Time) (consumed string, placeholder *driver.Message) {
	savesEarly := record == commit.InProgress          // the step saves changes, and others follow it
	needsPlaceholder := p.placeholder == nil || erases // erasing may delete the existing placeholder
	switch {
	case record == commit.Consumed: // this is the last step
		return p.currentRow().ID, nil
	case !savesEarly || !needsPlaceholder || p.erased:
		return "", nil
	}

	now = now.Truncate(time.Millisecond)
	placeholder = &driver.Message{ID: OriginalID(p.ID) + callstatus.PlaceholderSeparator + rand.Text()[:8],
		From: p.From, To: p.To, Method: p.Method, TraceParent: p.TraceParent,
		Payload: driver.Payload{Type: callstatus.PlaceholderPrefix + messageType(&p.Message), Data: p.Payload.Data},
		Due:     now, Wake: now, Delayed: true}
	if IsScheduled(&p.Message) {
		placeholder.Due = p.Due // for ScheduledFor
	}
	return p.currentRow().ID, placeholder
}

// SetPlaceholder records the placeholder that Record has returned, if any. Call it once the step can no longer be undone.
func (p *Attempt) SetPlaceholder(placeholder *driver.Message) {
	if placeholder != nil {
		p.placeholder = placeholder
	}
}

// currentRow returns the row that stands for p once its steps so far are saved.
func (p *Attempt) currentRow() driver.Message {
	if p.placeholder != nil {
		return *p.placeholder
	}
	return p.Message
}

// messageType returns the type of the message that was posted.
func messageType(m *driver.Message) string {
	return strings.TrimPrefix(m.Payload.Type, callstatus.PlaceholderPrefix)
}

// IsPlaceholder reports whether m stands for a message that has saved some of its changes.
func IsPlaceholder(m *driver.Message) bool { return rowOf(m).IsPlaceholder() }

// isAbandonedPlaceholder reports whether m is a placeholder, other than one that an operator has just retried.
func isAbandonedPlaceholder(m *driver.Message, now time.Time) bool {
	return IsPlaceholder(m) && !callOf(rowOf(m), now).Retried
}

// OriginalID returns the ID with which the message was posted.
func OriginalID(id string) string { return callstatus.OriginalID(id) }

// Saved sets p.placeholderSaved if posts, which have just been saved, include the placeholder of p. It does nothing if p is nil.
func (p *Attempt) Saved(posts []driver.Message) {
	if p != nil && p.placeholder != nil && !p.placeholderSaved {
		p.placeholderSaved = slices.ContainsFunc(posts, func(m driver.Message) bool { return m.ID == p.placeholder.ID })
	}
}
