package admission_test

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/internal/soak"
)

const (
	ms  = time.Millisecond
	sec = time.Second
)

// seeds returns the number of seeds to try. They don't follow TURN: shedding acts on estimates, so a
// rare load costs a few needless rejections, and only fixed loads allow the tests to demand none.
func seeds() int {
	if !soak.Long() {
		return 1
	}
	return 3
}

// A simulation runs events in order on one goroutine, so its seed determines the result.
type simulation struct {
	random   *rand.Rand
	began    time.Time
	events   agenda
	requests []*request
}

type event struct {
	at  time.Duration
	run func()
}

// An agenda is a heap of events, earliest first.
type agenda []event

func (a *agenda) Len() int           { return len(*a) }
func (a *agenda) Less(i, j int) bool { return (*a)[i].at < (*a)[j].at }
func (a *agenda) Swap(i, j int)      { (*a)[i], (*a)[j] = (*a)[j], (*a)[i] }
func (a *agenda) Push(e any)         { *a = append(*a, e.(event)) }

func (a *agenda) Pop() any {
	*a = (*a)[:len(*a)-1]
	return nil
}

// A request is one call. Its times count from the start of the simulation.
type request struct {
	cost, sent, deadline, ended time.Duration
	rejected, failed            bool
	then                        func() // runs when it has ended; may be nil
}

func (r *request) answered() bool { return !r.rejected && !r.failed && r.ended < r.deadline }

// A server takes a request, and eventually passes it to end or reject.
type server func(*request)

// simulate calls setUp and runs the events that follow from it.
func simulate(t *testing.T, seed int, setUp func(*simulation)) *simulation {
	t.Helper()
	s := &simulation{random: rand.New(rand.NewPCG(uint64(seed), 0))}
	synctest.Test(t, func(*testing.T) {
		s.began = time.Now()
		setUp(s)
		for len(s.events) > 0 {
			next := s.events[0]
			heap.Pop(&s.events)
			if d := next.at - s.now(); d > 0 {
				<-time.After(d)
			}
			next.run()
		}
	})
	return s
}

func (s *simulation) now() time.Duration { return time.Since(s.began) }

func (s *simulation) left(r *request) time.Duration { return r.deadline - s.now() }

func (s *simulation) after(d time.Duration, run func()) {
	heap.Push(&s.events, event{s.now() + d, run})
}

func (s *simulation) end(r *request) {
	r.ended = s.now()
	if r.then != nil {
		r.then()
	}
}

func (s *simulation) reject(r *request) {
	r.rejected = true
	s.end(r)
}

// A stream is n requests that arrive at random, gap apart on average. Their costs vary by a quarter either way.
type stream struct {
	n                        int
	from, gap, cost, timeout time.Duration
}

// steady returns a stream that offers load times the capacity for d.
func steady(load float64, d, cost, timeout time.Duration) stream {
	gap := time.Duration(float64(cost) / load)
	return stream{n: int(d / gap), gap: gap, cost: cost, timeout: timeout}
}

func (s *simulation) offer(to server, streams ...stream) {
	for _, st := range streams {
		random := rand.New(rand.NewPCG(s.random.Uint64(), 0)) // the server's decisions must not change the load
		var arrive func()
		arrive = func() {
			r := &request{cost: time.Duration(float64(st.cost) * (0.75 + random.Float64()/2)), sent: s.now(), deadline: s.now() + st.timeout}
			s.requests = append(s.requests, r)
			to(r)
			st.n--
			if st.n > 0 {
				s.after(time.Duration(random.ExpFloat64()*float64(st.gap)), arrive)
			}
		}
		s.after(st.from, arrive)
	}
}

// loop starts n callers, each of which waits for its result and pauses briefly before the next request.
func (s *simulation) loop(to server, n int, until, cost, timeout time.Duration) {
	var again func()
	again = func() {
		s.after(time.Duration(s.random.Int64N(int64(200*ms))), func() {
			if s.now() < until {
				r := &request{cost: cost, sent: s.now(), deadline: s.now() + timeout, then: again}
				s.requests = append(s.requests, r)
				to(r)
			}
		})
	}
	for range n {
		again()
	}
}

// A tally counts the results of requests.
type tally struct {
	answered, rejected, late int
	goodput                  float64 // share of the time that was spent on answered requests
}

func (c tally) String() string {
	return fmt.Sprintf("%.0f%% of capacity: %d answered, %d rejected, %d late", 100*c.goodput, c.answered, c.rejected, c.late)
}

// between counts the requests that ended in the given period.
func (s *simulation) between(from, to time.Duration) (c tally) {
	for _, r := range s.requests {
		switch {
		case r.ended < from || r.ended >= to:
		case r.answered():
			c.answered++
			c.goodput += float64(r.cost) / float64(to-from)
		case r.rejected:
			c.rejected++
		default:
			c.late++
		}
	}
	return c
}

// admitted returns the share of the capacity that went to answered requests that were sent in the given period.
func (s *simulation) admitted(from, to time.Duration) (share float64) {
	for _, r := range s.requests {
		if r.answered() && from <= r.sent && r.sent < to {
			share += float64(r.cost) / float64(to-from)
		}
	}
	return share
}

func (s *simulation) total() tally { return s.between(0, time.Hour) }
