// Package postgres has a state.Store in a database of PostgreSQL, for members on many
// machines.
//
// It promises what state.Store says, as far as the server keeps what it has committed: with
// synchronous_commit off, or a standby that is behind taking over, acknowledged changes
// are lost. Changes and loads that come while others are on their way go together in one
// statement, so thousands of identities need few connections. How many there may be is
// up to pool_max_conns in the URL.
//
// The tables are in the folder schema, with comments for those who read or change them by
// hand. Open makes them, and brings older ones up to date.
//
// It starts a few goroutines while there is something to read or write, and those of the
// pool. Close ends them all.
//
// Read schema/1.sql, then open.go and store.go.
package postgres
