// Package sqlite implements [driver.Store] in an SQLite file. It needs neither a server
// nor a C compiler. All processes on one machine can share the file; for several
// machines, use package postgres.
//
// Acknowledged changes survive a power failure. Changes that arrive during a write are
// batched into the next transaction, so many callers wait little longer than one would.
// Only one process writes at a time, and a process that is suspended during a write blocks
// the others until it resumes or exits.
//
// [Open] creates or upgrades the tables, and [Store.Check] reports what it had to leave to an
// administrator. The tables are documented in this package's schema directory, and
// docs/databases.md explains how to operate them.
//
// [Store.Provider] keeps the cluster's membership in the same file, so that strict kinds
// need no server.
//
// The store runs one goroutine while it has changes to write. [Store.Close] waits for it. A
// node that uses the provider runs another to renew its join request, until it has joined.
package sqlite
