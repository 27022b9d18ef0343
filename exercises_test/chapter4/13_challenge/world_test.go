package challenge_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"time"

	challenge "github.com/protocluster/workshop/chapters/chapter4/13_challenge"
	"github.com/protocluster/workshop/internal/trace"
)

// The limits that the README states.
const (
	recovery   = 10 * time.Second
	maxLatency = 20 * time.Millisecond
	maxDelay   = 5 * time.Second // of a message in a storm
	maxEvents  = 200_000

	slowest, fastest = 900, 1100 // clock rates, in thousandths
)

const register = "register"

var (
	members    = []string{"n1", "n2", "n3"}
	identities = []string{"user/1", "user/2", "user/3"}
)

// A world is one simulated run. It keeps its own time, so that a run can be repeated and
// shrunk before it is told as a story, and so that package time is of no use to a member.
type world struct {
	checker

	plan   plan
	now    time.Duration
	queue  []event // latest first
	events int

	processes [3]*process // nil while a member is down
	acting    *process    // the process whose code may use the network and set timers
	faults    []*inForce
	struck    []*fault      // every fault that has begun, with its actual times
	disturbed time.Duration // when a fault last began or ended, or a delayed message arrives

	version  uint64 // of the register
	value    string // of the register, as JSON
	links    map[[2]string]*rand.Rand
	messages int

	log []trace.Event
	err error // a member failed to start or broke the rules of Env
}

type event struct {
	at time.Duration
	f  func()
}

func newWorld(p plan) *world {
	w := &world{plan: p, value: "{}", links: map[[2]string]*rand.Rand{}}
	r := w.random(0)
	stagger := pick(r, 0, 500*time.Millisecond)
	for _, i := range r.Perm(len(members)) {
		w.at(between(r, 0, stagger), func() { w.boot(i) })
	}
	for _, f := range p.faults {
		w.at(f.at, func() { w.inject(f) })
	}
	return w
}

// random returns one of the run's independent sources of randomness.
func (w *world) random(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(w.plan.seed, stream)) }

// at schedules f. Events that are due at the same time run in the order they were scheduled.
func (w *world) at(when time.Duration, f func()) {
	i := sort.Search(len(w.queue), func(i int) bool { return w.queue[i].at <= when })
	w.queue = slices.Insert(w.queue, i, event{when, f})
}

// run continues the run until the given time, or until its verdict is complete.
func (w *world) run(end time.Duration) *world {
	const step = 10 * time.Millisecond // a clock can change what a member serves between events
	for w.now < end && w.err == nil && !w.judged() {
		checked := w.now
		w.now = min(w.now+step, end)
		last := len(w.queue) - 1
		if last < 0 || w.queue[last].at > w.now {
			w.check()
			continue
		}
		e := w.queue[last]
		w.now, w.queue = e.at, w.queue[:last]
		if w.now > checked {
			w.check()
		}
		e.f()
		w.check()
	}
	return w
}

// boot starts a member, unless it is running or must stay down.
func (w *world) boot(i int) {
	if w.processes[i] != nil || w.suffers(members[i], crash, restart) {
		return
	}
	r := w.random(uint64(w.now)<<2 + uint64(i) + 1<<62)
	p := &process{world: w, index: i, random: r, origin: time.Hour, rate: 1000}
	if w.plan.level >= offset {
		p.born, p.origin = w.now, between(r, 1, pick(r, time.Second, time.Minute, 100*time.Hour))
		w.note("", members[i], "clock shows %v", rounded(p.origin))
	}
	if w.plan.level >= drift {
		p.rate = pick(r, slowest, fastest, between(r, slowest, fastest))
		if w.plan.level == slow {
			p.rate = slowest
		}
		w.note("", members[i], "clock rate %.2f", float64(p.rate)/1000)
	}
	w.processes[i] = p
	p.do(func() {
		var err error
		if p.member, err = challenge.Start(p); err == nil && p.member == nil {
			err = fmt.Errorf("on %s, Start returned neither a member nor an error", p.Self())
		}
		w.fail(err)
	})
}

// fail ends the run with err, unless err is nil.
func (w *world) fail(err error) {
	if w.err == nil {
		w.err = err
	}
}

func (w *world) note(kind trace.Kind, lane, format string, args ...any) {
	w.log = append(w.log, trace.Event{At: w.now, Kind: kind, Lane: lane, Text: fmt.Sprintf(format, args...)})
}
