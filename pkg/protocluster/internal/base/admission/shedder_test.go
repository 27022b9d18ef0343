package admission_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
)

// A mailbox handles one request at a time, and uses a MailboxShedder as an actor does.
type mailbox struct {
	*simulation

	backlog    admission.MailboxShedder
	queue      []*request
	busy       bool
	countdown  int
	unmeasured bool // so it rejects nothing
}

func newMailbox(s *simulation) server { return (&mailbox{simulation: s}).arrive }

func (m *mailbox) arrive(r *request) {
	if _, ok := m.backlog.AdmitArrival(m.left(r), len(m.queue)); !ok {
		m.reject(r)
		return
	}
	m.queue = append(m.queue, r)
	if !m.busy {
		m.next()
	}
}

func (m *mailbox) next() {
	m.busy = len(m.queue) > 0
	if !m.busy {
		m.backlog.Reset()
		m.countdown = 0
		return
	}
	r := m.queue[0]
	m.queue = m.queue[1:]
	deadline := m.began.Add(r.deadline)
	switch _, ok := m.backlog.AdmitHead(deadline, len(m.queue)); {
	case m.left(r) <= 0:
		m.backlog.Expired(len(m.queue))
		m.end(r)
		m.next()
	case !ok:
		m.backlog.Skipped()
		m.reject(r)
		m.next()
	default:
		m.backlog.Started(deadline)
		m.after(r.cost, func() { m.finish(r) })
	}
}

func (m *mailbox) finish(r *request) {
	m.end(r)
	m.countdown--
	if m.countdown <= 0 && !m.unmeasured {
		m.countdown = m.backlog.Measure(func(time.Duration) {})
	}
	m.next()
}

func TestMailboxShedder_KeepsAnswering(t *testing.T) {
	rows := []struct{ cost, timeout, lasts time.Duration }{
		{ms / 2, 100 * ms, 2 * sec},
		{20 * ms, 200 * ms, 10 * sec},
		{10 * ms, 5 * sec, 30 * sec},
		{900 * ms, 5 * sec, 1000 * sec},
	}
	for _, row := range rows {
		for _, load := range []float64{2, 10} {
			t.Run(fmt.Sprint(load, row.cost, row.timeout), func(t *testing.T) {
				for seed := range seeds() {
					s := simulate(t, seed, func(s *simulation) {
						s.offer(newMailbox(s), steady(load, row.lasts, row.cost, row.timeout))
					})
					got := s.between(row.lasts/2, row.lasts)
					t.Log(got)
					assert.Greater(t, got.goodput, 0.8, "seed %d", seed)
					assert.Less(t, got.late, got.answered/5, "seed %d", seed)
				}
			})
		}
	}
}

// stall returns cheap calls that leave the actor mostly idle, and a series of slow queries among them.
func stall(s *simulation) []stream {
	pick := func(from ...time.Duration) time.Duration { return from[s.random.IntN(len(from))] }
	cost := pick(200*ms, 600*ms, sec, 2*sec)
	return []stream{
		{n: 1000, gap: 50 * ms, cost: pick(ms/10, ms, 10*ms), timeout: 5 * sec},
		{n: 200, gap: 250 * ms, cost: ms, timeout: pick(2*sec, 5*sec)},
		{n: 5 + s.random.IntN(15), from: sec, gap: pick(0, ms, cost/10), cost: cost, timeout: pick(5*sec, time.Minute)},
	}
}

func TestMailboxShedder_StallRejectsNothing(t *testing.T) {
	for seed := range 40 * seeds() {
		s := simulate(t, seed, func(s *simulation) { s.offer(newMailbox(s), stall(s)...) })
		assert.Zero(t, s.total().rejected, "seed %d", seed)
	}
}

func TestMailboxShedder_BurstRejectsNothing(t *testing.T) {
	for seed := range seeds() {
		s := simulate(t, seed, func(s *simulation) {
			s.offer(newMailbox(s), steady(0.8, 30*sec, 10*ms, 5*sec), stream{n: 450, from: sec, cost: 10 * ms, timeout: 5 * sec})
		})
		assert.Len(t, s.requests, s.total().answered, "seed %d", seed)
	}
}

// No handler runs in vain here, but callers should still learn early that they won't get a turn.
func TestMailboxShedder_RejectsBehindAStandingQueue(t *testing.T) {
	for seed := range seeds() {
		s := simulate(t, seed, func(s *simulation) {
			s.offer(newMailbox(s), steady(2, 20*sec, 10*ms, time.Hour), stream{n: 200, gap: 100 * ms, cost: ms, timeout: sec})
		})
		assert.Greater(t, s.total().rejected, 120, "seed %d", seed)
	}
}

// Slow queries that arrive over some time leave a standing queue, but no handler runs in vain.
func TestMailboxShedder_SpreadStallCostsNoAnswers(t *testing.T) {
	for _, queries := range []int{10, 20} {
		for seed := range 10 * seeds() {
			answered := func(sheds bool) int {
				return simulate(t, seed, func(s *simulation) {
					m := &mailbox{simulation: s, unmeasured: !sheds}
					s.offer(m.arrive, stream{n: 1000, gap: 50 * ms, cost: ms, timeout: 2 * sec},
						stream{n: queries, gap: sec / 2, cost: sec, timeout: time.Minute})
				}).total().answered
			}
			assert.GreaterOrEqual(t, answered(true), answered(false), "%d queries, seed %d", queries, seed)
		}
	}
}
