package adversary_test

import (
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/takeover"
)

const (
	term       = 3 * time.Second // how long an ok lets n1 serve
	maxPending = 3               // the number of heartbeats without an ok at which design 2 stops
)

// memory is what n1 knows. The zero value is that of a member whose heartbeat was answered at time 0.
type memory struct {
	latest  int           // the number of the latest heartbeat
	pending int           // heartbeats sent since the last ok
	renewed time.Duration // the time from which n1 counts the term
}

// An answer is an ok.
type answer struct {
	number int           // of the heartbeat that it answers
	asked  time.Duration // when that heartbeat was sent
}

// A design is the rule by which n1 decides whether it may serve, until it is told to stop.
type design struct {
	name string
	// renew handles an ok, and reports whether it counts.
	renew  func(m *memory, ok answer, now time.Duration) bool
	serves func(m memory, now time.Duration) bool
	lapse  takeover.Status // why serves is false
}

// simulate runs d under faults.
func simulate(d design, faults takeover.Schedule) *takeover.Run {
	var m memory
	asked := map[int]time.Duration{}
	return takeover.Simulate(takeover.Design{
		Sent: func(number int, now time.Duration) {
			m.latest, asked[number] = number, now
			m.pending++
		},
		Answered: func(number int, now time.Duration) bool { return d.renew(&m, answer{number, asked[number]}, now) },
		Serves:   func(now time.Duration) bool { return d.serves(m, now) },
		Lapse:    d.lapse,
	}, faults)
}

var design1 = design{
	name:   "design 1",
	renew:  func(*memory, answer, time.Duration) bool { return true },
	serves: func(memory, time.Duration) bool { return true },
}

var design2 = design{
	name: "design 2",
	renew: func(m *memory, _ answer, _ time.Duration) bool {
		m.pending = 0
		return true
	},
	serves: func(m memory, _ time.Duration) bool { return m.pending < maxPending },
	lapse:  "3 heartbeats without an ok",
}

var design3 = design{
	name: "design 3",
	renew: func(m *memory, _ answer, now time.Duration) bool {
		m.renewed = now
		return true
	},
	serves: withinTerm,
	lapse:  "past its deadline",
}

var design4 = design{
	name: "design 4",
	renew: func(m *memory, ok answer, now time.Duration) bool {
		if ok.number != m.latest {
			return false
		}
		m.renewed = now
		return true
	},
	serves: withinTerm,
	lapse:  "past its deadline",
}

// lease is the answer to the Lease exercise.
var lease = design{
	name: "the lease",
	renew: func(m *memory, ok answer, _ time.Duration) bool {
		m.renewed = max(m.renewed, ok.asked)
		return true
	},
	serves: withinTerm,
	lapse:  "its lease has expired",
}

func withinTerm(m memory, now time.Duration) bool { return now < m.renewed+term }
