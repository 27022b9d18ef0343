package activation

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
)

const (
	minStartBackoff = 10 * time.Millisecond
	maxStartBackoff = time.Second // maximum backoff; a record expires twice this long after its backoff ends

	// maxStartFailures bounds the records, since callers can invent identities
	// faster than records expire. Dropping a record only allows an earlier retry.
	maxStartFailures = 10_000
)

// Failures applies a backoff to identities that have recently failed to start,
// shared by all callers. The zero value is ready to use, and it is safe for concurrent
// use.
type Failures struct {
	count atomic.Uint64 // total number of failures; lets readers skip the lock while it is 0

	unstarted unstarted

	mu      sync.Mutex
	records map[Identity]startFailure
	sweep   int // map size at which expired records are next removed
}

type startFailure struct {
	times  int
	until  time.Time // end of the backoff
	cause  error
	number uint64 // sequence number of the failure on this node
}

func (s *startFailure) over(now time.Time) bool { return now.Sub(s.until) > 2*maxStartBackoff }

// add records a failed start of id.
func (s *Failures) add(id Identity, cause error) {
	defer s.unstarted.add(id, cause) // after the backoff, which other callers are about to check
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if s.records == nil || len(s.records) >= maxStartFailures {
		s.records, s.sweep = make(map[Identity]startFailure), 0
	}
	if len(s.records) >= s.sweep {
		for id, old := range s.records {
			if old.over(now) {
				delete(s.records, id)
			}
		}
		s.sweep = max(64, 2*len(s.records))
	}
	last := s.records[id]
	if last.over(now) {
		last.times = 0
	}
	last.times++
	last.until, last.cause = now.Add(backoff.Delay(last.times, minStartBackoff, maxStartBackoff)), cause
	last.number = s.count.Load() + 1
	s.records[id] = last
	s.count.Store(last.number)
}

// Mark returns the present moment in the sequence of failures. A mark is never 0.
func (s *Failures) Mark() uint64 { return s.count.Load() + 1 }

// since returns the error of a start of id that failed after the given mark was taken, or
// nil if there was none. A caller that was already waiting then gets that error instead
// of triggering another start.
func (s *Failures) since(id Identity, mark uint64) error {
	if s.Mark() == mark {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	last := s.records[id]
	if last.number < mark || last.cause == errStoppedEarly || last.over(time.Now()) { //nolint:errorlint // the error is never wrapped
		return nil
	}
	return last.cause
}

// Last returns the remaining backoff for id and its most recent start error. The error is
// nil if there was no recent failure.
func (s *Failures) Last(id Identity) (pause time.Duration, cause error) {
	if s.count.Load() == 0 {
		return 0, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	last, now := s.records[id], time.Now()
	if last.over(now) {
		return 0, nil
	}
	return max(0, last.until.Sub(now)), last.cause
}

// Wait waits for the backoff of id to end. It returns the last start error if a start has
// failed since the given mark, or if ctx would be done first.
func (s *Failures) Wait(ctx context.Context, id Identity, mark uint64) error {
	if cause := s.since(id, mark); cause != nil {
		return cause
	}
	pause, cause := s.Last(id)
	if pause == 0 {
		return nil
	}
	if end, ok := ctx.Deadline(); ok && time.Until(end) <= pause || !background.Sleep(ctx, pause) {
		return cause
	}
	if pause, cause = s.Last(id); pause > 0 {
		return cause
	}
	return nil
}
