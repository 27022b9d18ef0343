package persistence

import (
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

// A changes value is what one or more steps add to a transaction. A handler builds one up in workingCopy.pending. When the step ends, that
// value moves into a finishedStep, together with the encoded state. The batch merges its steps' changes, and the saver writes them.
//
// Invariant: its slices are only appended to, so a savepoint needs only a copy of the struct to undo later additions.
//
// To add a new sort of change, add a field, and cover it in countHandlerChanges, merge and saver.addOtherChanges. Also decide whether
// it survives an erasure: workingCopy.eraseAll resets every field that it doesn't name.
type changes struct {
	hasState    bool            // the save replaces the stored state; otherwise it leaves that alone
	state       driver.Value    // the new state, or a journal's snapshot; an empty value deletes the stored one
	mapRows     mapfield.Writes // the entries of each state.Map that have changed; empty unless hasState is set
	snapshotErr error           // why a journal's snapshot could not be taken

	erase        bool     // the identity's stored data is deleted first
	resubscribed []string // the topics that the handler has subscribed to after erasing, whose subscriptions the erasure must keep

	indexKeys []driver.IndexKeys // the keys of the new state in the kind's indexes; nil if the state is unchanged

	events        []driver.Value
	reminders     reminder.Changes // the reminders and schedules to set or cancel
	posts         []driver.Message // the rows to add to the outbox
	consumedPosts []string         // the IDs of the rows to delete from the outbox
	replies       []driver.Reply   // the replies to store under idempotency keys; a later one replaces an earlier one with the same key
}

// empty reports whether there is nothing to save.
func (c *changes) empty() bool {
	otherChanges := c.countHandlerChanges() + len(c.consumedPosts) + len(c.replies)
	return !c.hasState && !c.erase && otherChanges == 0
}

// countHandlerChanges returns the number of changes that handlers have asked for, other than to the state.
func (c *changes) countHandlerChanges() int {
	return len(c.events) + len(c.reminders.All) + len(c.posts)
}

// merge appends the changes of a later step, which must not be an erasure.
//
// merge appends to c.reminders.All directly, without updating the index by name that reminder.Changes.Add keeps. Don't call Add on a
// value that merge has filled.
func (c *changes) merge(later *changes) {
	// A later state replaces an earlier one. In a journal, a later step that has events or has failed to take a snapshot makes the earlier
	// snapshot out of date. That snapshot is then dropped, even though the later step brings none.
	outdatesSnapshot := len(later.events) > 0 || later.snapshotErr != nil
	if later.hasState || outdatesSnapshot {
		c.state = later.state
		c.hasState = later.hasState
		c.snapshotErr = later.snapshotErr
	}
	if later.indexKeys != nil {
		c.indexKeys = later.indexKeys
	}

	c.mapRows.Append(later.mapRows)
	c.events = append(c.events, later.events...)
	c.reminders.All = append(c.reminders.All, later.reminders.All...)
	c.posts = append(c.posts, later.posts...)
	c.consumedPosts = append(c.consumedPosts, later.consumedPosts...)
	c.replies = append(c.replies, later.replies...)
}

// lastOfEach returns the last of the elements with each key, in their original order. Several steps may change the same reminder, reply
// or map entry, and a transaction must have only the final change.
func lastOfEach[T any, K comparable](all []T, keyOf func(*T) K) []T {
	if len(all) < 2 {
		return all
	}

	seen := make(map[K]bool, len(all))
	last := make([]T, 0, len(all))
	for i := len(all) - 1; i >= 0; i-- {
		if key := keyOf(&all[i]); !seen[key] {
			seen[key] = true
			last = append(last, all[i])
		}
	}
	slices.Reverse(last)
	return last
}

// These are the key functions for lastOfEach.

func reminderName(r *reminder.Rows) string { return r.Name }

func replyKey(r *driver.Reply) string { return r.Key }

func mapEntryName(e *driver.MapEntry) [2]string { return [2]string{e.Field, e.Key} }
