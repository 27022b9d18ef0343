package postgres

import "sync/atomic"

// accessColumns are the fields of an access.
const accessColumns = `pg_is_in_recovery(), current_setting('transaction_read_only')::boolean`

// An access describes what a session may do.
type access struct{ standby, readOnly bool }

// A tolerance holds the restrictions that a store accepts from its server. Any other restriction shows that the
// server has been replaced, so its data may be out of date. The zero tolerance accepts none.
//
// It begins with the restrictions of the server on which the store was opened, and only narrows, because a member
// may have started in the middle of a failover. It is safe for concurrent use.
type tolerance struct{ standby, readOnly atomic.Bool }

// allow sets the initial restrictions.
func (t *tolerance) allow(a access) {
	t.standby.Store(a.standby)
	t.readOnly.Store(a.readOnly)
}

// rejects reports whether a has a restriction that t doesn't accept.
func (t *tolerance) rejects(a access) bool {
	if a.standby {
		return !t.standby.Load()
	}
	return a.readOnly && !t.readOnly.Load()
}

// saw records that a transaction with the access a has succeeded. A standby stays acceptable, because a name
// for the replicas can lead to the primary for a while.
func (t *tolerance) saw(a access) {
	if !a.readOnly {
		t.readOnly.CompareAndSwap(true, false)
	}
}

// needPrimary records that the store has done what only a primary allows, and so is not meant for a replica.
func (t *tolerance) needPrimary() { t.standby.CompareAndSwap(true, false) }
