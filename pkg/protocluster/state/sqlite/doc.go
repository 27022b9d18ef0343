// Package sqlite has a state.Store in a file of SQLite, which needs no server and no C
// compiler. All processes of one machine may use the same file; for several machines
// there is package postgres.
//
// It promises what state.Store says, also when the machine loses its power. Changes that
// come while others are being written go into the next transaction together, so many
// callers wait little longer than one. Several processes take turns: one that is stopped
// while it writes keeps the others waiting until it goes on or ends.
//
// The tables are in the folder schema, with comments for those who read or change them by
// hand. Open makes them, and brings older ones up to date.
//
// It starts one goroutine while there is something to write. Close waits for it.
//
// Read schema/1.sql, then open.go and store.go.
package sqlite
