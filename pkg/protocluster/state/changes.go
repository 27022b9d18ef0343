package state

import "slices"

// changes is what one or more steps add to a transaction. Its slices are only appended to, so a
// copy of the struct is a checkpoint.
//
// A new kind of change is a field here, which made must count and add must merge. A handler appends it to
// workingCopy.draft, as post does, and workingCopy.save passes it to the store. It needs no code to be undone,
// because a savepoint restores the whole draft. Erase drops it from the draft, unless workingCopy.eraseAll keeps it.
type changes struct {
	state      Value // the state or snapshot after the changes, if hasState is set
	hasState   bool
	noSnapshot error // why a journal's snapshot could not be taken
	erase      bool  // the stored data is deleted first

	keys []IndexKeys // of the state after the changes; nil if it is unchanged

	events    []Value
	reminders []booking // the last of each name counts
	posts     []Message
	consumed  []string // IDs of outbox messages
	replies   []Reply  // the last of each key counts
}

// made returns the number of changes that handlers have made, other than to the state.
func (c *changes) made() int { return len(c.events) + len(c.reminders) + len(c.posts) }

// empty reports whether there is nothing to save.
func (c *changes) empty() bool {
	return !c.hasState && !c.erase && c.made()+len(c.consumed)+len(c.replies) == 0
}

// add appends the changes of a later step, which must not erase.
func (c *changes) add(later *changes) {
	if later.hasState || later.noSnapshot != nil || len(later.events) > 0 { // events outdate a snapshot
		c.state, c.hasState, c.noSnapshot = later.state, later.hasState, later.noSnapshot
	}
	if later.keys != nil {
		c.keys = later.keys
	}
	c.events = append(c.events, later.events...)
	c.reminders = append(c.reminders, later.reminders...)
	c.posts = append(c.posts, later.posts...)
	c.consumed = append(c.consumed, later.consumed...)
	c.replies = append(c.replies, later.replies...)
}

// reminder returns the last change to the reminder with the given name, if there is one.
func (c *changes) reminder(name string) (r booking, ok bool) {
	for _, r := range slices.Backward(c.reminders) {
		if r.Name == name {
			return r, true
		}
	}
	return booking{}, false
}

// lastOfEach returns the elements of s that no later element with the same key replaces.
func lastOfEach[T any](s []T, key func(*T) string) []T {
	if len(s) < 2 {
		return s
	}
	seen, last := make(map[string]bool, len(s)), make([]T, 0, len(s))
	for i := len(s) - 1; i >= 0; i-- {
		if k := key(&s[i]); !seen[k] {
			seen[k], last = true, append(last, s[i])
		}
	}
	slices.Reverse(last)
	return last
}

func reminderName(r *booking) string { return r.Name }

func replyKey(r *Reply) string { return r.Key }
