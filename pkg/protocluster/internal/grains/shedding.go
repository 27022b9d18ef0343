package grains

import "time"

// Shedding is the overload policy of a kind's mailboxes. Passing a *Shedding to
// actor.WithValue, with any key, enables it. Its functions are called concurrently.
type Shedding struct {
	Deadlines bool // reject requests that cannot be answered before their deadline
	MaxBytes  int  // limit on the total size of the queued one-way messages

	Size    func(message any) int    // estimates the memory that a message holds
	Waiting func(wait time.Duration) // reports the expected wait in a mailbox with a backlog
	Shed    func()                   // reports a rejected message
}
