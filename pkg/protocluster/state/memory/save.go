package memory

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file is the store's side of a save: it checks that the change builds on what is stored, and then applies all of it. One lock
// covers both, so no other write can come in between. Packages sqlite and postgres make the same checks in the WHERE clause of an UPDATE.

// Save implements [driver.Store].
func (s *Store) Save(ctx context.Context, c *driver.Change) error {
	return s.save(ctx, c, keepExisting)
}

// Erase implements [driver.Store].
func (s *Store) Erase(ctx context.Context, c *driver.Change) error {
	return s.save(ctx, c, eraseExisting)
}

// keepExisting and eraseExisting are the values of the argument erase.
const keepExisting, eraseExisting = false, true

func (s *Store) save(ctx context.Context, c *driver.Change, erase bool) error {
	return s.writeWithFaults(ctx, func() error {
		stored := s.records[c.ID]
		if stored == nil {
			stored = new(identityRecord)
		}
		if isRetry := stored.Version == c.Version && stored.Writer == c.Writer; isRetry {
			return nil
		}

		if err := s.accept(stored, c); err != nil {
			return err
		}
		s.apply(stored, c, erase)
		return nil
	})
}

// accept returns an error unless c may replace stored. If it may, accept records its fencing token.
func (s *Store) accept(stored *identityRecord, c *driver.Change) error {
	if stored.Version != c.From { // another activation has saved since this one loaded
		return fmt.Errorf("%w: the stored version is %d, but the change is based on version %d", driver.ErrStale, stored.Version, c.From)
	}
	if c.Claimed && stored.token != c.Token {
		return fmt.Errorf("%w: the stored fencing token is %v, but the change has %v", driver.ErrStale, stored.token, c.Token)
	}
	if err := s.checkClaims(c); err != nil { // another identity may have a key of a unique index
		return err
	}
	return stored.acceptToken(c.Token)
}

// apply stores the version and the state of c, and everything that is saved with them.
func (s *Store) apply(stored *identityRecord, c *driver.Change, erase bool) {
	stored.Version = c.Version
	stored.Writer = c.Writer
	stored.Changed = time.Now()
	if !c.Keep {
		stored.State = driver.Value{Type: c.State.Type, JSON: bytes.Clone(c.State.JSON)}
		stored.Taken = c.Version
	}
	s.putRecord(c.ID, stored)
	stored.applyMaps(c, erase)

	s.events.apply(c, erase)
	s.reminders.apply(c, erase)
	s.applyIndexes(c)
	s.answerInboxCheck(c)            // before the change's own message is added
	s.applyEffects(stored, c, erase) // the replies with their idempotency keys, and the posted messages
	s.applySchedules(c, erase)
}
