package checker

import (
	"fmt"
	"sync"
)

// StaleError reports that a write was rejected because a later activation has already
// written.
type StaleError struct {
	Identity      string
	Token, Newest Token
}

func (e *StaleError) Error() string {
	return fmt.Sprintf("checker: %s was written with token %s, which is newer than %s", e.Identity, e.Newest, e.Token)
}

// Storage holds a register for each identity and rejects an activation's writes once an
// activation with a higher token has written. Only writes advance the token; reads have
// no effect. Storage is safe for concurrent use.
type Storage struct {
	mu        sync.Mutex
	registers map[string]register // guarded by mu
	conflicts []string
}

type register struct {
	value  int64
	writer Activation
}

// NewStorage returns a Storage whose registers are all 0.
func NewStorage() *Storage { return &Storage{registers: make(map[string]register)} }

// Load returns the value of an identity's register.
func (s *Storage) Load(identity string) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.registers[identity].value
}

// Save writes an identity's register. If the token is stale, it changes nothing and
// returns a [*StaleError].
func (s *Storage) Save(by Activation, value int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	last := s.registers[by.Identity].writer
	switch order := by.Token.Compare(last.Token); {
	case order < 0:
		return &StaleError{Identity: by.Identity, Token: by.Token, Newest: last.Token}
	case order == 0 && last.Name != by.Name && by.Token != Token{}:
		s.conflicts = append(s.conflicts, fmt.Sprintf("%s was written by both %v and %v", by.Identity, last, by))
	}
	s.registers[by.Identity] = register{value, by}
	return nil
}

// Conflicts describes the cases in which two activations wrote with the same token. Each
// is a violation.
func (s *Storage) Conflicts() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]string(nil), s.conflicts...)
}
