// Package postgres implements [driver.Store] on PostgreSQL, for clusters that span several machines.
//
// The store is as durable as the server's commits. Acknowledged changes can be lost if
// synchronous_commit is off or a lagging standby is promoted.
//
// Concurrent loads and saves are batched, so thousands of identities need only a few
// connections. Set pool_max_conns in the URL to limit them, or pass your own pool to
// [OpenPool]. Each round trip times out after five seconds. The package internal/connection
// explains how the store recovers from a failover or a stalled server.
//
// [Open] creates or upgrades the tables, and [Store.Check] reports what it had to leave to an
// administrator. The tables are documented in this package's schema directory, and
// docs/databases.md explains how to operate them.
//
// [Store.Provider] keeps the cluster's membership in the same database, so that strict kinds
// need no other server.
//
// Some of the SQL is written so that only one plan remains, whatever the statistics say. "x = ANY (ARRAY[y])" and "x BETWEEN y AND y"
// both mean x = y, and OFFSET 0 changes no result. The constant fixPlans in internal/connection gives the reasons.
//
// Apart from the pool's goroutines, the store runs goroutines only while it has work to
// do. [Store.Close] waits for them. A node that uses the provider has its own pool, and a
// goroutine that renews its join request. It stops both when it leaves.
package postgres
