// Package connection gets the transactions of package postgres to a server that can finish them, and classifies their errors.
// [Login] returns a configuration that reads the credentials again for each new connection. From that, [Connect] opens the store's
// pgx pool, and [ServiceDB] a database for the service's own queries. A [Pool] sends a store's transactions
// through the store's pool, or through the application's. A [MembershipConn] does the same for one node's membership, on a connection of
// its own. Only a new connection can find a failed server's successor, so those two replace connections in three cases:
//
//   - The server is silent (deadserver.go). Pings and attempts to connect time out within seconds, and a dead connection frees
//     its slot at once. While an application's pool is stuck connecting without a timeout, a spare pool stands in for it.
//   - The server has been demoted (pool.go and access.go), so its data may be out of date. Each transaction shows whether it ran on a
//     standby or was read-only. Only the restrictions that the server had at first are tolerated. That set never grows, but
//     it can shrink, because a member may have started during a failover. If a primary becomes read-only, a Pool fails one
//     transaction. It then accepts the server's reads, but reconnects every second in search of a successor.
//   - The server has stalled (abandoned.go). A session that waits for the disk outlives its connection, so reconnecting freely
//     would use up max_connections. Once a transaction has been abandoned, the later ones of its [Workload] therefore wait
//     for a check of which abandoned sessions remain, until none does. They fail unsent if those would fill the pool.
//
// Each [Transaction] runs with timeouts and fixed plans (transaction.go). A connection of the store's own pool that leads directly
// to the server gets those limits once (session.go). On any other, each transaction sets them for itself.
//
// These invariants apply:
//
//   - An error of [Pool.Send] matches actor.ErrNotDelivered only if the transaction has not committed a change (error.go).
//   - A commit whose wait for a synchronous standby was canceled is never reported as a success.
//   - No session setting of an application's pool is changed, and the pool is never closed.
//   - The service's queries share no connection with a Pool or a MembershipConn, and get none of their session settings.
//   - Each Pool and MembershipConn runs at most one stall check at a time. The check has its own goroutine, and Close waits for it.
package connection
