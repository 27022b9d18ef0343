package state

import (
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
)

// A posted message that saves changes before its last step can be neither deleted, because its work
// is not done, nor delivered again, because the handler would repeat those changes. The transaction
// that saves them therefore replaces the message with a mark: a copy that is parked if it is ever
// delivered. The last step deletes the mark.
//
// A mark is a delayed message, so it holds back no others. Its type has a prefix, which keeps Erase
// from taking it for a scheduled message, and an earlier release from handling it.

const (
	markPrefix = "unfinished "
	// markSeparator separates the ID of the original message from the rest of a mark's.
	markSeparator = "."
)

var errInterrupted = errors.New("the actor stopped before the handler had finished")

// record adds to c what the step of p stores about it, and returns the new mark, if there is one. It does nothing if p is nil.
func (p *posted) record(c *changes, record commit.Record) (mark *Message) {
	if p == nil {
		return nil
	}
	needsMark := p.mark == nil || c.erase // erasing may delete an earlier one
	switch {
	case record == commit.Consumed:
		c.consumed = append(c.consumed, p.stored().ID)
	case record == commit.Begun && needsMark && !p.erased:
		now := time.Now().Truncate(time.Millisecond)
		mark = &Message{ID: originalID(p.ID) + markSeparator + rand.Text()[:8], From: p.From, To: p.To, Method: p.Method,
			Payload: Payload{markPrefix + p.messageType(), p.Payload.Data}, Due: now, Wake: now, Delayed: true}
		if p.scheduled() {
			mark.Due = p.Due // for ScheduledFor
		}
		c.consumed = append(c.consumed, p.stored().ID)
		c.posts = append(c.posts, *mark)
	}
	return mark
}

// setMark takes the result of record, once its step can no longer be undone.
func (p *posted) setMark(mark *Message) {
	if mark != nil {
		p.mark = mark
	}
}

// stored returns the row that stands for p once its steps so far are saved.
func (p *posted) stored() Message {
	if p.mark != nil {
		return *p.mark
	}
	return p.Message
}

// messageType returns the type of the message that was posted.
func (m *Message) messageType() string { return strings.TrimPrefix(m.Payload.Type, markPrefix) }

func (m *Message) isMark() bool { return strings.HasPrefix(m.Payload.Type, markPrefix) }

// interrupted reports whether m is a mark, other than one that an operator has just retried.
func (m *Message) interrupted() bool {
	retried := m.Attempts == 0 && m.Error != ""
	return m.isMark() && !retried
}

// originalID returns the ID with which the message was posted.
func originalID(id string) string {
	id, _, _ = strings.Cut(id, markSeparator)
	return id
}

// withoutConsumed returns posts without the marks and scheduled calls that the same transaction deletes again.
func withoutConsumed(posts []Message, consumed []string) []Message {
	gone := func(m Message) bool {
		return (m.isMark() || m.scheduled()) && slices.Contains(consumed, m.ID)
	}
	if !slices.ContainsFunc(posts, gone) {
		return posts
	}
	return slices.DeleteFunc(slices.Clone(posts), gone)
}

// noteSaved records that c has been saved, in case it holds the mark of p. It does nothing if p is nil.
func (p *posted) noteSaved(c *changes) {
	if p != nil && p.mark != nil && !p.marked {
		p.marked = slices.ContainsFunc(c.posts, func(m Message) bool { return m.ID == p.mark.ID })
	}
}
