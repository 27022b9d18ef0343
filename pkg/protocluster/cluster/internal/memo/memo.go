// Package memo implements a small memoization cache.
package memo

import "sync"

// A Memo caches a function from S to V, and returns the same V for all inputs with the
// same key. Create one with New. It is safe for concurrent use.
type Memo[S any, K comparable, V any] struct {
	capacity int
	key      func(S) K
	produce  func(S) V

	mu    sync.RWMutex
	known map[K]V
}

// New returns a Memo with the given capacity. When the cache is full, it is cleared.
func New[S any, K comparable, V any](capacity int, key func(S) K, produce func(S) V) *Memo[S, K, V] {
	return &Memo[S, K, V]{capacity: capacity, key: key, produce: produce, known: make(map[K]V)}
}

// Get returns the cached value for s, computing it if necessary.
func (m *Memo[S, K, V]) Get(s S) V {
	k := m.key(s)
	m.mu.RLock()
	v, known := m.known[k]
	m.mu.RUnlock()
	if known {
		return v
	}
	v = m.produce(s)
	m.mu.Lock()
	defer m.mu.Unlock()
	if first, known := m.known[k]; known {
		return first
	}
	if len(m.known) >= m.capacity {
		clear(m.known)
	}
	m.known[k] = v
	return v
}
