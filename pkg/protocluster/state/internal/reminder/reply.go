package reminder

import (
	"errors"
	"maps"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
)

// This file has what the receiver of a reminder needs to answer its scheduler: the errors that it can reply with, and a record of
// the occurrences that it has already handled.

// ErrOutdated is the reply to a reminder that is no longer stored. It is part of the wire protocol,
// which identifies a sentinel error by its type and text.
var ErrOutdated = errors.New("state: reminder was canceled or replaced")

// ErrWaiting is the reply to a reminder that is paused, or whose schedule's last call is unfinished. It too is part of
// the wire protocol.
var ErrWaiting = errors.New("state: reminder is waiting for an earlier call, or for the end of a pause")

// Completions records the latest completed occurrence of each of an identity's reminders. The scheduler may have timed
// out before the handler finished, and then sends the occurrence again.
type Completions struct {
	byName   map[string]completion
	prunedAt time.Time // when old entries were last removed
}

type completion struct {
	id string
	at time.Time
}

// Has reports whether the occurrence m is done.
func (c *Completions) Has(m *statepb.Reminder) bool {
	last, ok := c.byName[m.GetName()]
	return ok && last.id == m.GetId()
}

// Add records that the occurrence m is done.
func (c *Completions) Add(m *statepb.Reminder) {
	now := time.Now()
	if c.byName == nil {
		c.byName = make(map[string]completion)
	}
	if now.Sub(c.prunedAt) > MaxRetryDelay {
		c.prunedAt = now
		maps.DeleteFunc(c.byName, func(_ string, last completion) bool { return now.Sub(last.at) > 2*MaxRetryDelay })
	}
	c.byName[m.GetName()] = completion{m.GetId(), now}
}
