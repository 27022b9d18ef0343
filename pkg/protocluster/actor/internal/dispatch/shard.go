package dispatch

import (
	"sync"
	"sync/atomic"
)

// A shard is one processor's part of the pool's run queue. Pool.Push adds jobs to it, and workers take them in the same order.
// It is a ring buffer that grows as needed, and is safe for concurrent use.
type shard struct {
	size atomic.Int64 // the number of queued jobs; written with mu held, but atomic so that workers can skip an empty shard

	mu     sync.Mutex
	ring   []*Job // nil, or its length is a power of two, so that a bit mask can wrap an index around
	first  int    // index in ring of the oldest job
	popped uint64 // number of jobs that pop has returned
	closed bool
	_      [64]byte // keeps neighboring shards off each other's cache lines
}

const (
	minRingSize      = 64
	maxEmptyRingSize = 1024 // a larger ring is freed when it becomes empty
)

func (s *shard) empty() bool { return s.size.Load() == 0 }

// push appends j, unless s is closed.
func (s *shard) push(j *Job) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}

	size := int(s.size.Load())
	if size == len(s.ring) {
		s.grow()
	}
	s.ring[(s.first+size)&(len(s.ring)-1)] = j
	s.size.Store(int64(size + 1))
}

// grow doubles the ring, which must be full, and moves the oldest job to its start. The caller must hold s.mu.
func (s *shard) grow() {
	ring := make([]*Job, max(minRingSize, 2*len(s.ring)))
	copied := copy(ring, s.ring[s.first:])
	copy(ring[copied:], s.ring[:s.first])

	s.ring = ring
	s.first = 0
}

// pop removes and returns the oldest job, or nil.
func (s *shard) pop() *Job {
	if s.empty() {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	remaining := s.size.Load() - 1
	if remaining < 0 {
		return nil // another worker has taken the last job
	}

	j := s.ring[s.first]
	s.ring[s.first] = nil
	s.first = (s.first + 1) & (len(s.ring) - 1)
	s.popped++
	s.size.Store(remaining)

	if remaining == 0 && len(s.ring) > maxEmptyRingSize {
		s.ring, s.first = nil, 0
	}
	return j
}

// dequeued returns the number of jobs that pop has returned.
func (s *shard) dequeued() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.popped
}

// close drops the queued jobs and all future ones.
func (s *shard) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.ring = nil
	s.first = 0
	s.size.Store(0)
}
