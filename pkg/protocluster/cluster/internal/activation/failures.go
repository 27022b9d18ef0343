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

	// A start during which the lease lapses may be what causes the lapse, by keeping every processor busy, and then stalls the whole
	// member. If it recurs, the next start waits firstLapsePause, and each further one four times as long, up to maxLapseBackoff.
	// If only buffered messages are waiting, the pause keeps growing up to maxStartPause, because they have no caller.
	firstLapsePause = time.Second
	maxLapseBackoff = 10 * time.Second

	// maxStartFailures bounds the records, since callers can invent identities
	// faster than records expire. Dropping a record only allows an earlier retry.
	maxStartFailures = 10_000
)

// Failures applies a backoff to identities that have recently failed to start,
// shared by all callers. The zero value is ready to use, and it is safe for concurrent
// use.
type Failures struct {
	count atomic.Uint64 // total number of failures; lets readers skip the lock while it is 0

	history     failureHistory
	lazyHistory failureHistory // those that have failed in Activation.StartLate

	mu      sync.Mutex
	records map[Identity]startFailure
	sweep   int // map size at which expired records are next removed
}

type startFailure struct {
	times  int
	lapses int       // starts during which the lease has lapsed, since the last successful one
	until  time.Time // end of the backoff
	cause  error
	number FailureSeq // sequence number of the failure on this node
	moved  bool       // the identity's messages have gone to another member since
}

func (s *startFailure) over(now time.Time) bool {
	if s.lapses > 0 {
		return now.Sub(s.until) > 2*maxStartPause
	}
	return now.Sub(s.until) > 2*maxStartBackoff
}

// lapsePause returns the pause after the given number of lapses, which is at most limit.
func lapsePause(lapses int, limit time.Duration) time.Duration {
	if lapses < 2 {
		return 0
	}
	return backoff.Delay(2*lapses-3, firstLapsePause, limit)
}

// add records a failed start of id.
func (s *Failures) add(id Identity, cause error) { s.record(id, cause, false) }

// addLapse records that a lapse of the lease has interrupted a start of id, and returns how often that has happened in a row.
func (s *Failures) addLapse(id Identity, cause error) (lapses int) { return s.record(id, cause, true) }

// started records a successful start of id. The backoff of an actor that then stops at once still grows.
func (s *Failures) started(id Identity) {
	if s.count.Load() == 0 {
		return
	}
	s.history.remove(id)
	s.lazyHistory.remove(id)

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.records[id].lapses > 0 {
		delete(s.records, id)
	}
}

// retriesLazyStart reports whether a lazy start of id has failed, and the attempts since then have followed each other closely.
func (s *Failures) retriesLazyStart(id Identity) bool {
	late, latest := s.lazyHistory.of(id).Failure, s.history.of(id).Failure
	return late.Times > 0 && min(time.Since(late.Last), time.Since(latest.Last)) <= 2*maxStartPause
}

func (s *Failures) record(id Identity, cause error, lapsed bool) (lapses int) {
	if !s.retriesLazyStart(id) {
		s.lazyHistory.remove(id) // this failure must not make it look recent
	}
	defer s.history.add(id, cause) // after the backoff, which other callers are about to check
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
		last = startFailure{}
	}
	var pause time.Duration
	if lapsed {
		last.lapses++
		pause = lapsePause(last.lapses, maxLapseBackoff)
	} else {
		last.times++
		pause = backoff.Delay(last.times, minStartBackoff, maxStartBackoff)
	}
	last.until = now.Add(pause)
	last.cause = cause
	last.moved = false
	last.number = s.Seq()
	s.records[id] = last
	s.count.Store(uint64(last.number))
	return last.lapses
}

// A FailureSeq is a moment in the sequence of a node's failed starts. A caller takes one when it begins to wait. It then gets the error
// of any start that fails later, instead of triggering another. Zero means that the moment is unknown.
type FailureSeq uint64

// Seq returns the present moment.
func (s *Failures) Seq() FailureSeq { return FailureSeq(s.count.Load() + 1) }

// errorSince returns the error of a start of id that has failed since the given moment, or nil if there was none.
func (s *Failures) errorSince(id Identity, since FailureSeq) error {
	if s.Seq() == since {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	last := s.records[id]
	if last.number < since || last.cause == errStoppedEarly || last.over(time.Now()) { //nolint:errorlint // the error is never wrapped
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

// noteMove records that the messages for id are going to another member.
func (s *Failures) noteMove(id Identity) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if last, ok := s.records[id]; ok {
		last.moved = true
		s.records[id] = last
	}
}

// FailsHere reports whether id has recently failed to start, and has stayed on this member since.
func (s *Failures) FailsHere(id Identity) bool {
	if s.count.Load() == 0 {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	last := s.records[id]
	return !last.over(time.Now()) && !last.moved
}

// Wait waits for the backoff of id to end. It returns the last start error if a start has
// failed since the given moment, or if ctx would be done first.
func (s *Failures) Wait(ctx context.Context, id Identity, since FailureSeq) error {
	if cause := s.errorSince(id, since); cause != nil {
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
