// Package names provides a concurrent registry of named values.
package names

import (
	"hash/maphash"
	"iter"
	"maps"
	"slices"
	"sync"
)

// A Registry maps names to values. Create it with [New]. It is safe for concurrent use,
// and is sharded to reduce contention.
type Registry[V any] struct {
	seed   maphash.Seed
	shards [64]shard[V]
}

type shard[V any] struct {
	mu     sync.RWMutex
	values map[string]V
}

// New returns an empty registry.
func New[V any]() *Registry[V] {
	r := &Registry[V]{seed: maphash.MakeSeed()}
	for i := range r.shards {
		r.shards[i].values = make(map[string]V)
	}
	return r
}

func (r *Registry[V]) shard(name string) *shard[V] {
	return &r.shards[maphash.String(r.seed, name)%uint64(len(r.shards))]
}

// Add registers v under name. It returns false if the name is taken.
func (r *Registry[V]) Add(name string, v V) bool {
	s := r.shard(name)
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, taken := s.values[name]; taken {
		return false
	}
	s.values[name] = v
	return true
}

// Get returns the value registered under name, or the zero value.
func (r *Registry[V]) Get(name string) V {
	s := r.shard(name)
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.values[name]
}

// Remove unregisters name.
func (r *Registry[V]) Remove(name string) {
	s := r.shard(name)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.values, name)
}

// All yields the values in no particular order. Values added or removed concurrently may
// or may not be included. No lock is held while the loop body runs.
func (r *Registry[V]) All() iter.Seq[V] {
	return func(yield func(V) bool) {
		for i := range r.shards {
			s := &r.shards[i]
			s.mu.RLock()
			values := slices.AppendSeq(make([]V, 0, len(s.values)), maps.Values(s.values))
			s.mu.RUnlock()
			for _, v := range values {
				if !yield(v) {
					return
				}
			}
		}
	}
}
