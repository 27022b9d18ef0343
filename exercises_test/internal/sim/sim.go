package sim

import (
	"container/heap"
	"hash/fnv"
	"math/rand/v2"
	"time"

	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Sim is one simulation run. It is not safe for concurrent use.
type Sim struct {
	// Draw, if not nil, is called for each message when it is handled or lost.
	Draw func(trace.Event)

	begin time.Time
	base  uint64 // seed for all randomness
	queue queue
	seq   int
	links map[link]*linkState
}

// link identifies a one-way connection by the names of its processes.
type link struct{ from, to string }

// linkState is the state of a link.
type linkState struct {
	random *rand.Rand
	last   time.Time // arrival time of the latest message
	cut    bool
}

// New returns a simulation that starts now and takes its randomness from r.
func New(r *rand.Rand) *Sim {
	return &Sim{begin: time.Now(), base: r.Uint64(), links: make(map[link]*linkState)}
}

// Since returns the time elapsed since the start of the simulation.
func (s *Sim) Since() time.Duration { return time.Since(s.begin) }

// At calls f at the given time after the start of the simulation.
func (s *Sim) At(since time.Duration, f func()) { s.push(s.begin.Add(since), f) }

// Run processes all events due before the given time after the start, and advances the
// clock to that time.
func (s *Sim) Run(since time.Duration) {
	end := s.begin.Add(since)
	for len(s.queue) > 0 && s.queue[0].at.Before(end) {
		e := heap.Pop(&s.queue).(*event)
		testkit.Advance(time.Until(e.at))
		e.f()
	}
	testkit.Advance(time.Until(end))
}

// Cut partitions two processes, dropping messages in flight and any sent later. It
// applies to names, so it also affects a restarted process.
func (s *Sim) Cut(a, b string) { s.linkState(a, b).cut, s.linkState(b, a).cut = true, true }

// Heal undoes [Sim.Cut].
func (s *Sim) Heal(a, b string) { s.linkState(a, b).cut, s.linkState(b, a).cut = false, false }

func (s *Sim) linkState(from, to string) *linkState {
	l := link{from, to}
	c := s.links[l]
	if c == nil {
		c = &linkState{random: rand.New(rand.NewPCG(s.base, hash(from+">"+to)))}
		s.links[l] = c
	}
	return c
}

// arrival returns the arrival time of a message sent now.
func (c *linkState) arrival() time.Time {
	const least, spread = time.Millisecond, 19 * time.Millisecond
	at := time.Now().Add(least + time.Duration(c.random.Int64N(int64(spread))))
	if !at.After(c.last) {
		at = c.last.Add(1)
	}
	c.last = at
	return at
}

func hash(s string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(s))
	return h.Sum64()
}

// event is a scheduled call. Events due at the same time run in the order they were
// scheduled.
type event struct {
	at  time.Time
	seq int
	f   func()
}

func (s *Sim) push(at time.Time, f func()) {
	s.seq++
	heap.Push(&s.queue, &event{at, s.seq, f})
}

// queue implements heap.Interface.
type queue []*event

func (q queue) Len() int      { return len(q) }
func (q queue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *queue) Push(x any)   { *q = append(*q, x.(*event)) }

func (q queue) Less(i, j int) bool {
	return q[i].at.Before(q[j].at) || q[i].at.Equal(q[j].at) && q[i].seq < q[j].seq
}

func (q *queue) Pop() any {
	last := len(*q) - 1
	e := (*q)[last]
	(*q)[last], *q = nil, (*q)[:last]
	return e
}
