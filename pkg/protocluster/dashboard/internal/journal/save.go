package journal

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// saves describes the latest saves of an activation.
type saves struct {
	since     time.Duration // when the latest began
	from, to  uint64        // the messages that may have waited for it after their handlers
	failure   *saveFailure  // the latest, or nil
	active    bool
	succeeded bool
}

type saveFailure struct {
	why string
	at  time.Duration
}

// Timer implements inspect.Timers.
func (j *Journal) Timer(ctx actor.Context) inspect.Timer {
	if e := j.entryOf(ctx); e != nil {
		return timer{j, e}
	}
	return nil
}

type timer struct {
	journal *Journal
	entry   *entry
}

// Saving implements inspect.Timer.
func (t timer) Saving() {
	e, now := t.entry, time.Since(t.journal.began)
	e.mu.Lock()
	defer e.mu.Unlock()
	s := &e.saves
	s.active, s.since, s.from, s.to = true, now, s.to, e.handled
}

// Ended implements inspect.Timer.
func (t timer) Ended(took time.Duration, paused bool) {
	e := t.entry
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.saves.active = false; paused {
		e.paused, e.saves.from = e.paused+took, e.saves.to
	}
}

// Saved implements inspect.Timer.
func (t timer) Saved(method string, message any, took time.Duration, err error) {
	e, name := t.entry, t.journal.methodName(method, message)
	e.mu.Lock()
	defer e.mu.Unlock()
	s, i := &e.saves, e.method(name, false)
	if s.succeeded = err == nil; err != nil {
		s.failure = &saveFailure{err.Error(), s.since + took}
	}
	m := &e.methods[i]
	m.saves++
	m.save.add(took, m.saves, s.since+took)
	for n := s.to; n > s.from && e.handled-n < maxMessages; n-- { // the newest call of the method that has no save yet
		if m := &e.last[(n-1)%maxMessages]; int(m.method) == i && m.saved == m.paused {
			m.saved += seconds(took)
			break
		}
	}
}
