package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/backoff"
)

const (
	firstStartPause   = 10 * time.Millisecond
	longestStartPause = time.Second // between two tries; twice that after a try, what failed before is forgotten

	// maxStartFailures bounds the records, since callers can invent identities
	// faster than records expire. Dropping a record only allows an earlier retry.
	maxStartFailures = 10_000
)

// startFailures space the starts of activations that have just failed, however many ask
// for them. The zero value has none. Its methods may be called concurrently.
type startFailures struct {
	count atomic.Uint64 // of all of them; those is empty before the first

	mu    sync.Mutex
	those map[Identity]startFailure
	sweep int // the size at which those that are over are dropped
}

type startFailure struct {
	times  int
	until  time.Time // nothing is tried
	why    error
	number uint64 // it is the node's how many-th
}

func (s *startFailure) over(now time.Time) bool { return now.Sub(s.until) > 2*longestStartPause }

// add notes that id has failed.
func (s *startFailures) add(id Identity, why error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if s.those == nil || len(s.those) >= maxStartFailures {
		s.those, s.sweep = make(map[Identity]startFailure), 0
	}
	if len(s.those) >= s.sweep {
		for id, old := range s.those {
			if old.over(now) {
				delete(s.those, id)
			}
		}
		s.sweep = max(64, 2*len(s.those))
	}
	last := s.those[id]
	if last.over(now) {
		last.times = 0
	}
	last.times++
	last.until, last.why = now.Add(backoff.Delay(last.times, firstStartPause, longestStartPause)), why
	last.number = s.count.Load() + 1
	s.those[id] = last
	s.count.Store(last.number)
}

// now is what since takes later. It is not 0.
func (s *startFailures) now() uint64 { return s.count.Load() + 1 }

// since returns why id could not start after now returned asked; nil if that did not
// happen. Whoever waits since then is to learn it, and not to have it tried again.
func (s *startFailures) since(id Identity, asked uint64) error {
	if s.now() == asked {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	last := s.those[id]
	if last.number < asked || last.why == errInVain || last.over(time.Now()) { //nolint:errorlint // it is not wrapped
		return nil
	}
	return last.why
}

// last returns how long id is not to be tried, and why it failed last; nil if that was
// long ago.
func (s *startFailures) last(id Identity) (pause time.Duration, why error) {
	if s.count.Load() == 0 {
		return 0, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	last, now := s.those[id], time.Now()
	if last.over(now) {
		return 0, nil
	}
	return max(0, last.until.Sub(now)), last.why
}

// wait returns nil when id may be tried. It returns why it failed last if it has been
// tried since now returned asked, or if ctx ends before.
func (s *startFailures) wait(ctx context.Context, id Identity, asked uint64) error {
	if why := s.since(id, asked); why != nil {
		return why
	}
	pause, why := s.last(id)
	if pause == 0 {
		return nil
	}
	if end, ok := ctx.Deadline(); ok && time.Until(end) <= pause || !background.Sleep(ctx, pause) {
		return why
	}
	if pause, why = s.last(id); pause > 0 {
		return why
	}
	return nil
}

// len is how many it remembers.
func (s *startFailures) len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.those)
}
