package recorder

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// saves describes the latest saves of an activation.
type saves struct {
	since     time.Duration // when the latest began
	from, to  uint64        // the messages that may have waited for it after their handlers
	failure   *saveFailure  // the latest, or nil
	consumed  []string      // IDs of the first posted messages that wait for state.Save; replaced, never changed
	rows      inspect.Rows  // of the latest
	version   uint64        // see AtVersion; valid if loaded is set
	loaded    bool
	active    bool
	succeeded bool
}

type saveFailure struct {
	why string
	at  time.Duration
}

// Timer implements inspect.Timers.
func (j *Journal) Timer(ctx actor.Context) inspect.Timer { return timer{j, j.begin(ctx)} }

type timer struct {
	journal *Journal
	entry   *entry
}

// Read implements inspect.Timer. Most reads are fast, so an entry has no timings for them until one is not.
func (t timer) Read(reading, decoding time.Duration) {
	e := t.entry
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.running != 0 {
		e.paused += reading
	}
	if reading+decoding < Slow/10 && !slices.ContainsFunc(e.methods, func(m method) bool { return m.name == Reading }) {
		return
	}
	i := e.method(Reading, false)
	m := &e.methods[i]
	m.calls, m.saves, m.at = m.calls+1, m.saves+1, time.Since(t.journal.began)
	m.save.add(reading, m.saves, m.at)
	m.encoding.add(decoding, m.calls, m.at)
}

// Encoded implements inspect.Timer.
func (t timer) Encoded(took time.Duration) {
	e := t.entry
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case e.running != 0:
		e.encoding += took
	case e.sealing != 0:
		m := &e.methods[e.sealing-1]
		m.encoding.extend(took, m.calls, m.at+took)
		e.sealing = 0
		if e.noted {
			e.last[(e.handled-1)%maxMessages].encoded += seconds(took)
		}
	}
}

// Consumed implements inspect.Timer.
func (t timer) Consumed(ids []string) {
	const limit = 256
	e := t.entry
	e.mu.Lock()
	defer e.mu.Unlock()
	e.saves.consumed = append([]string(nil), ids[:min(len(ids), limit)]...)
}

// AtVersion implements inspect.Timer.
func (t timer) AtVersion(version uint64) {
	e := t.entry
	e.mu.Lock()
	defer e.mu.Unlock()
	e.saves.version, e.saves.loaded = version, true
}

// Saving implements inspect.Timer.
func (t timer) Saving(rows inspect.Rows) {
	e, now := t.entry, time.Since(t.journal.began)
	e.mu.Lock()
	defer e.mu.Unlock()
	s := &e.saves
	s.active, s.since, s.from, s.to, s.rows = true, now, s.to, e.handled, rows
}

// Ended implements inspect.Timer.
func (t timer) Ended(took time.Duration, paused bool) {
	e := t.entry
	e.mu.Lock()
	defer e.mu.Unlock()
	e.saves.active = false
	if paused {
		e.paused, e.saves.from = e.paused+took, e.saves.to
	}
}

// Saved implements inspect.Timer.
func (t timer) Saved(save inspect.Save) {
	e, name, took, err := t.entry, t.journal.methodName(save.Method, save.Message), save.Took, save.Err
	e.mu.Lock()
	defer e.mu.Unlock()
	s, i := &e.saves, e.method(name, false)
	s.succeeded = err == nil
	if err != nil {
		s.failure = &saveFailure{err.Error(), s.since + took}
	}
	m := &e.methods[i]
	if took >= min(Slow, duration(m.save.mean)) && (!save.Again || save.Rows.Total() > m.rows.Total()) {
		m.rows = save.Rows
	}
	if save.Again && m.saves > 0 {
		m.save.extend(took, m.saves, s.since+took)
	} else {
		m.saves++
		m.save.add(took, m.saves, s.since+took)
	}
	for n := s.to; n > s.from && e.handled-n < maxMessages; n-- { // the newest call of the method that has no save yet
		if m := &e.last[(n-1)%maxMessages]; int(m.method) == i && !m.finished {
			m.saved, m.finished = m.saved+seconds(took), true
			break
		}
	}
}
