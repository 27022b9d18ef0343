// Package servicedb ties the *sql.DB that service.DB returns to the store that owns it.
//
// A store embeds a [Slot] under an unexported name. A Slot has no exported methods, so it adds nothing to the store's API,
// and a type that embeds the store has it too.
package servicedb

import (
	"context"
	"database/sql"
	"errors"
	"sync"
)

// Connections is the initial limit on the connections of a database that isn't in memory.
const Connections = 4

// An Opener returns a new handle to the same database at each call. It must not block.
type Opener func() *sql.DB

// A Slot holds a store's database for the service's own tables. The zero Slot stands for one in memory.
type Slot struct {
	mu     sync.Mutex
	open   Opener
	db     *sql.DB // nil until it is first needed
	closed bool
}

func (s *Slot) slot() *Slot { return s }

type owner interface{ slot() *Slot }

// Provide sets the function that opens the store's database. Call it before the store is shared.
func Provide(store owner, open Opener) { store.slot().open = open }

// Of returns the database of store, or nil if it has no Slot. It calls inMemory if the store has provided no function.
// If a caller has closed the database while the store is open, Of opens it again.
func Of(store any, inMemory func() Opener) *sql.DB {
	o, ok := store.(owner)
	if !ok {
		return nil
	}
	s := o.slot()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open == nil {
		s.open = inMemory()
	}
	switch {
	case s.db == nil:
		s.db = s.open()
		if s.closed {
			_ = s.db.Close() // it has no connections
		}
	case !s.closed && isClosed(s.db):
		limit := s.db.Stats().MaxOpenConnections
		s.db = s.open()
		s.db.SetMaxOpenConns(limit)
	}
	return s.db
}

// isClosed takes no connection. Package sql reports a closed database in preference to a canceled context.
func isClosed(db *sql.DB) bool {
	ctx, cancel := context.WithCancel(context.Background()) //nolint:forbidigo // it is canceled before use
	cancel()
	return !errors.Is(db.PingContext(ctx), context.Canceled)
}

// Close closes the database of store, if it has a Slot. If there is no database yet, [Of] will return a closed one.
func Close(store any) {
	o, ok := store.(owner)
	if !ok {
		return
	}
	s := o.slot()
	s.mu.Lock()
	db := s.db
	s.closed = true
	s.mu.Unlock()
	if db != nil {
		_ = db.Close() // its commits are already durable
	}
}
