package admission_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
)

const storeTimeout = 4 * sec

// A database serves one batch of calls at a time. Its callers use a Store as activations do.
type database struct {
	*simulation

	batch    int           // the most calls in a batch
	commit   time.Duration // the cost of a batch, besides that of its calls
	distance time.Duration // added to each call, without occupying the database
	cold     bool          // each request loads before it saves
	twice    bool          // each request comes from a handler, which saves twice

	queues  *admission.Store
	waiting []*call
	busy    bool
}

type call struct {
	cost  time.Duration
	ended bool
	end   func(served bool)
}

func (d database) start(s *simulation) server {
	d.simulation = s
	d.queues = admission.NewStore(storeTimeout)
	return d.arrive
}

func (d *database) arrive(r *request) {
	end := func() { d.end(r) }
	switch {
	case d.twice:
		d.save(r, 0, func() { d.save(r, 0, end) })
	case d.cold:
		d.load(r, func() { d.save(r, 0, end) })
	default:
		d.save(r, 0, end)
	}
}

func (d *database) load(r *request, then func()) {
	reads, writes := &d.queues.Reads, &d.queues.Writes
	if d.admit(writes, r, admission.Request{Ahead: d.queues.Coming()}) && d.admit(reads, r, admission.Request{}) {
		d.call(reads, r, then)
	}
}

func (d *database) save(r *request, held time.Duration, then func()) {
	writes := &d.queues.Writes
	poll := 50*ms + time.Duration(d.random.Int64N(int64(50*ms)))
	switch {
	case d.left(r) <= 0:
		d.end(r)
	case writes.Delayed() && held+poll < (d.left(r)+held)/3 && writes.Doubts(d.left(r)):
		d.after(poll, func() { d.save(r, held+poll, then) })
	case d.admit(writes, r, admission.Request{Begun: d.cold, Nested: d.twice}):
		d.queues.Started(true)
		d.call(writes, r, func() {
			if d.left(r) <= 0 {
				writes.Missed()
			}
			then()
		})
	}
}

func (d *database) admit(q *admission.Calls, r *request, as admission.Request) bool {
	if !q.Delayed() {
		return true
	}
	as.Left = d.left(r)
	_, ok := q.Admit(as)
	if !ok {
		d.reject(r)
	}
	return ok
}

func (d *database) call(q *admission.Calls, r *request, then func()) {
	began := time.Now()
	place := q.Enter(began)
	c := &call{cost: r.cost}
	if d.cold || d.twice {
		c.cost /= 2
	}
	c.end = func(served bool) {
		if c.ended {
			return
		}
		c.ended = true
		defer q.Leave()
		if served {
			q.Served(time.Now(), 1, place, time.Since(began))
			d.after(0, then)
		} else {
			q.TimedOut(time.Now(), place, storeTimeout)
			r.failed = true
			d.end(r)
		}
	}
	d.after(storeTimeout, func() { c.end(false) })
	d.waiting = append(d.waiting, c)
	if !d.busy {
		d.next()
	}
}

func (d *database) next() {
	var batch []*call
	took := d.commit
	for ; len(d.waiting) > 0 && len(batch) < d.batch; d.waiting = d.waiting[1:] {
		if c := d.waiting[0]; !c.ended {
			batch = append(batch, c)
			took += c.cost
		}
	}
	d.busy = len(batch) > 0
	if !d.busy {
		return
	}
	d.after(took, d.next)
	d.after(took+d.distance, func() {
		for _, c := range batch {
			c.end(true)
		}
	})
}

func TestQueue_KeepsAnswering_Slow(t *testing.T) {
	for name, d := range map[string]database{
		"single saves": {batch: 1},
		"batches":      {batch: 30, commit: 3 * ms},
		"cold starts":  {batch: 30, commit: 3 * ms, cold: true},
		"two saves":    {batch: 30, commit: 3 * ms, twice: true},
	} {
		for _, load := range []float64{2, 10} {
			for _, timeout := range []time.Duration{sec, 5 * sec} {
				t.Run(fmt.Sprint(name, " ", load, timeout), func(t *testing.T) {
					for seed := range seeds() {
						s := simulate(t, seed, func(s *simulation) { s.offer(d.start(s), steady(load, 40*sec, 10*ms, timeout)) })
						got := s.between(12*sec, 40*sec)
						t.Log(got)
						assert.Greater(t, got.goodput, 0.8, "seed %d", seed)
						assert.Less(t, got.late, got.answered/5, "seed %d", seed)
					}
				})
			}
		}
	}
}

// Lowering the limit must not shut callers out while the queue drains.
func TestQueue_KeepsAdmitting(t *testing.T) {
	const cost, length = 10 * ms, 80 * sec
	for _, load := range []float64{1.2, 2, 10} {
		s := simulate(t, 0, func(s *simulation) {
			s.offer(database{batch: 30, commit: 3 * ms}.start(s), steady(load, length, cost, 5*sec))
		})
		var useful [length / (2 * sec)]time.Duration // by the time of arrival
		for _, r := range s.requests {
			if i := int(r.sent / (2 * sec)); i < len(useful) && r.answered() {
				useful[i] += r.cost
			}
		}
		assert.Greater(t, slices.Min(useful[3:len(useful)-1]), sec, "load %v: %v", load, useful)
	}
}

// The wait is longest when the limit begins to descend, so batches that are late then make some requests fail.
func TestQueue_KeepsAdmittingAfterLateBatches(t *testing.T) {
	rows := []struct {
		name           string
		retries        stream // they have spent part of their time
		lasting, delay time.Duration
	}{
		{"retries miss their deadlines", stream{n: 50, from: 4 * sec, gap: 20 * ms, cost: 5 * ms, timeout: 3200 * ms}, 1500 * ms, 600 * ms},
		{"saves time out", stream{}, 300 * ms, 1500 * ms},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			for seed := range seeds() {
				s := simulate(t, seed, func(s *simulation) {
					d := &database{simulation: s, batch: 55, commit: 3 * ms, queues: admission.NewStore(storeTimeout)}
					s.offer(d.arrive, steady(2, 16*sec, 5*ms, 5*sec))
					if row.retries.n > 0 {
						s.offer(d.arrive, row.retries)
					}
					s.after(6500*ms, func() { d.distance = row.delay })
					s.after(6500*ms+row.lasting, func() { d.distance = 0 })
				})
				assert.GreaterOrEqual(t, s.total().late, 4, "seed %d", seed)
				for from := 4 * sec; from <= 11*sec; from += sec {
					assert.Greater(t, s.admitted(from, from+4*sec), 0.5, "seed %d, from %v", seed, from)
				}
			}
		})
	}
}

// While starts are rejected, the batches of loads are small, but each still waits behind a large batch of saves.
func TestQueue_AdmitsLoadsAfterSmallBatches(t *testing.T) {
	admitsAfter := func(batches ...int) (ok bool) {
		simulate(t, 0, func(s *simulation) {
			reads := &admission.NewStore(storeTimeout).Reads
			for range 250 {
				reads.Enter(time.Now())
			}
			for i, n := range batches {
				s.after(time.Duration(i+1)*700*ms, func() {
					reads.Served(time.Now(), n, 250, 1400*ms)
					_, ok = reads.Admit(admission.Request{Left: 5 * sec})
				})
			}
		})
		return ok
	}
	assert.True(t, admitsAfter(200, 130, 130, 16, 9, 19))
	assert.False(t, admitsAfter(200, 130, 130, 16, 9, 19, 16, 16), "loads that stay slow must be rejected")
}

// A start waits twice, so the delay of the saves alone reveals an overload too late. A stall delays both, but only once.
func TestQueue_AddsTheDelayOfLoadsUnlessItStalled(t *testing.T) {
	admitsAfter := func(batches ...int) (ok bool) {
		simulate(t, 0, func(s *simulation) {
			store := admission.NewStore(storeTimeout)
			for range 350 {
				store.Started(true)
				store.Reads.Enter(time.Now())
				store.Writes.Enter(time.Now())
			}
			for i, n := range batches {
				s.after(time.Duration(i+1)*500*ms, func() {
					store.Reads.Served(time.Now(), n, 350, 800*ms)
					store.Writes.Served(time.Now(), n, 350, 900*ms)
					_, ok = store.Writes.Admit(admission.Request{Left: 5 * sec, Ahead: store.Coming()})
				})
			}
		})
		return ok
	}
	assert.False(t, admitsAfter(100, 105, 95), "3.5 seconds of work have been admitted")
	assert.True(t, admitsAfter(200, 5, 95), "the pace is uncertain")
}

// A save that times out has an unknown outcome, so a sudden overload must be noticed before the first one does.
func TestQueue_OnsetCausesFewTimeouts_Slow(t *testing.T) {
	rows := []struct {
		name     string
		database database
		cost     time.Duration
	}{
		{"active actors", database{batch: 30, commit: 3 * ms}, 10 * ms},
		{"cold starts", database{batch: 200, commit: 5 * ms, cold: true}, ms / 3},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			s := simulate(t, 0, func(s *simulation) { s.offer(row.database.start(s), steady(10, 2*sec, row.cost, 5*sec)) })
			got := s.total()
			assert.Less(t, got.late, len(s.requests)/20, got)
		})
	}
}

// Work that takes a second must cause no rejection. More brings the estimate close to the timeout, where
// rejections are allowed, but they must end.
func TestQueue_BurstsAndPauses_Slow(t *testing.T) {
	rows := []struct {
		name         string
		extra        stream
		rejectsUntil time.Duration
	}{
		{"burst", stream{n: 600, from: 3 * sec, gap: ms / 4, cost: 2 * ms, timeout: 5 * sec}, 0},
		{"pause", stream{n: 1, from: 3 * sec, cost: sec, timeout: 5 * sec}, 0},
		{"large burst", stream{n: 1200, from: 3 * sec, gap: ms / 4, cost: 2 * ms, timeout: 5 * sec}, 9 * sec},
		{"long pause", stream{n: 1, from: 3 * sec, cost: 1500 * ms, timeout: 5 * sec}, 9 * sec},
	}
	for name, d := range map[string]database{
		"single saves": {batch: 1},
		"batches":      {batch: 200, commit: 30 * ms},
		"cold starts":  {batch: 200, commit: 30 * ms, cold: true},
		"distant":      {batch: 500, commit: 5 * ms, distance: 400 * ms},
	} {
		for _, row := range rows {
			t.Run(name+" "+row.name, func(t *testing.T) {
				for seed := range seeds() {
					for _, load := range []float64{0.05, 0.6} {
						s := simulate(t, seed, func(s *simulation) { s.offer(d.start(s), steady(load, 12*sec, 2*ms, 5*sec), row.extra) })
						assert.Zero(t, s.total().late, "seed %d, load %v", seed, load)
						assert.Zero(t, s.between(row.rejectsUntil, time.Hour).rejected, "seed %d, load %v", seed, load)
					}
				}
			})
		}
	}
}

// A nearly idle database pays for a commit with each call, so its pace says nothing about a burst.
func TestQueue_PaceFollowsTheBatchSize(t *testing.T) {
	for seed := range seeds() {
		s := simulate(t, seed, func(s *simulation) {
			s.offer(database{batch: 500, commit: 5 * ms, cold: true}.start(s),
				steady(0.02, 4*sec, ms/4, 5*sec), stream{n: 10_000, from: 2 * sec, gap: ms / 50, cost: ms / 4, timeout: 5 * sec})
		})
		assert.Less(t, s.total().rejected, len(s.requests)/100, "seed %d", seed)
	}
}

func TestQueue_RejectsWhileTheDatabaseHangs(t *testing.T) {
	s := simulate(t, 0, func(s *simulation) {
		s.offer(database{batch: 1}.start(s), steady(0.1, 30*sec, ms, time.Minute), stream{n: 1, from: sec, cost: 15 * sec, timeout: time.Minute})
	})
	assert.LessOrEqual(t, s.between(8100*ms, time.Hour).late, 2*16, "after three seconds, only a short queue of saves should probe it")
	assert.Positive(t, s.total().rejected)
	assert.Zero(t, s.between(22*sec, time.Hour).rejected)
}

// Callers that wait for their replies keep the queue long, but cannot overload it.
func TestQueue_LimitEndsAfterAPause(t *testing.T) {
	for seed := range seeds() {
		s := simulate(t, seed, func(s *simulation) {
			to := database{batch: 10}.start(s)
			s.loop(to, 100, 40*sec, 10*ms, 2500*ms)
			s.offer(to, stream{n: 1, from: 5 * sec, cost: 2400 * ms, timeout: 5 * sec})
		})
		assert.Positive(t, s.total().late, "seed %d", seed)
		assert.Zero(t, s.between(15*sec, time.Hour).rejected, "seed %d", seed)
	}
}

func TestQueue_RareMissesSetNoLimit(t *testing.T) {
	for _, cost := range []time.Duration{ms, 50 * ms} {
		s := simulate(t, 0, func(s *simulation) {
			d := &database{simulation: s, batch: 1, queues: admission.NewStore(storeTimeout)}
			s.loop(d.arrive, int(1500*ms/cost), 20*sec, cost, 5*sec)
			for at := sec; at < 20*sec; at += 50 * cost { // one request in fifty
				s.after(at, d.queues.Writes.Missed)
			}
		})
		assert.Zero(t, s.total().rejected, "cost %v", cost)
	}
}

func TestQueue_ShortQueueRejectsOnlyStaleRequestsUnderALimit(t *testing.T) {
	simulate(t, 0, func(s *simulation) {
		q := &admission.Queue{Length: func() int { return 5 }, Lead: 1}
		admits := func(r admission.Request) bool {
			_, ok := q.Admit(r)
			return ok
		}
		q.Resume(time.Now())
		s.after(sec, func() {
			q.Served(time.Now(), 5, 5, sec)
			assert.True(t, admits(admission.Request{Left: ms}))
			for range 10 {
				q.Missed()
			}
			assert.False(t, admits(admission.Request{Left: ms}))
			assert.True(t, admits(admission.Request{Left: ms, Begun: true}))
			assert.True(t, admits(admission.Request{Left: 2 * sec}))
		})
	})
}
