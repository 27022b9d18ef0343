package names

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// Fallbacks is a set of fallback handlers for unregistered names. The zero value is empty.
// It is safe for concurrent use.
type Fallbacks[E any] struct {
	mu  sync.Mutex
	all atomic.Pointer[[]fallback[E]] // copied on write, with mu held
}

type fallback[E any] struct {
	prefix string
	take   func(name string, e E) bool
}

// Add registers take for names that start with prefix. A nil take removes all handlers
// for that prefix.
func (t *Fallbacks[E]) Add(prefix string, take func(name string, e E) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	var all []fallback[E]
	if old := t.all.Load(); old != nil {
		all = slices.Clone(*old)
	}
	if take != nil {
		all = append(all, fallback[E]{prefix, take})
	} else {
		all = slices.DeleteFunc(all, func(other fallback[E]) bool { return other.prefix == prefix })
	}
	t.all.Store(&all)
}

// Take offers e to the matching handlers and reports whether one accepted it.
func (t *Fallbacks[E]) Take(name string, e E) bool {
	all := t.all.Load()
	if all == nil {
		return false
	}
	for _, fallback := range *all {
		if strings.HasPrefix(name, fallback.prefix) && fallback.take(name, e) {
			return true
		}
	}
	return false
}
