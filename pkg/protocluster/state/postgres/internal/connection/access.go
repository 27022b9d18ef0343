package connection

import (
	"sync/atomic"

	"github.com/jackc/pgx/v5"
)

// This file decides whether a server that is a standby or read-only is acceptable. It is only if it was so when the store was opened,
// because it has otherwise been demoted in a failover, and its data may be out of date.

// AccessColumns selects the fields of an Access.
const AccessColumns = `pg_is_in_recovery(), current_setting('transaction_read_only')::boolean`

// An Access describes what a session may do.
type Access struct{ Standby, ReadOnly bool }

func (a *Access) scan(row pgx.Row) error { return row.Scan(&a.Standby, &a.ReadOnly) }

// An accessTolerance is the set of restrictions that are accepted from a server. The zero tolerance accepts none. It is safe
// for concurrent use.
type accessTolerance struct{ standby, readOnly atomic.Bool }

// init sets the initial restrictions.
func (t *accessTolerance) init(a Access) {
	t.standby.Store(a.Standby)
	t.readOnly.Store(a.ReadOnly)
}

// rejects reports whether a has a restriction that t doesn't accept.
func (t *accessTolerance) rejects(a Access) bool {
	if a.Standby {
		return !t.standby.Load()
	}
	return a.ReadOnly && !t.readOnly.Load()
}

// noteSuccess records that a transaction with the access a has succeeded. A standby stays acceptable, because a name
// for the replicas can lead to the primary for a while.
func (t *accessTolerance) noteSuccess(a Access) {
	if !a.ReadOnly {
		t.readOnly.CompareAndSwap(true, false)
	}
}
