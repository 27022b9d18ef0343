package story

import (
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/protocluster/workshop/exercises_test/internal/hang"
)

// A Round is one attempt of [Contend] to make calls overlap.
type Round struct {
	number     int
	overlapped bool
	waits      atomic.Int64 // how often a call timed out waiting for another to start on a second core
}

// jammedRounds is the number of rounds that jam the learner's mutex: one for each order of the calls.
const jammedRounds = 2

// Contend calls f, which must call [Round.Together], until n rounds have overlapped. A busy machine needs more rounds
// for that than an idle one, and calls may never overlap on a single core. Contend therefore also stops after 10n timeouts,
// in which one call was ready and no other had started.
// It runs only a few rounds in the check for data races, which needs no overlap.
func Contend(n int, f func(r *Round)) {
	last, waits := jammedRounds+10*n, 10*n
	if testing.Short() {
		last = jammedRounds + 1
	}
	for number := 0; number < last && n > 0 && waits > 0; number++ {
		hang.Progress()
		r := &Round{number: number}
		f(r)
		waits -= int(r.waits.Load())
		if r.overlapped {
			n--
		}
	}
}

// Together runs each call on a goroutine of its own, and waits for them. Most rounds start the calls at the same moment,
// which takes several cores. The first rounds use slow, unless it is nil, to interleave the calls on a busy machine too.
// That function must hold the learner's mutex for a while, and must not affect the calls; see [LongName].
func (r *Round) Together(slow func(), calls ...func()) {
	first := r.number / 2 % len(calls) // varies the order
	calls = slices.Concat(calls[first:], calls[:first])
	if r.number%2 == 1 {
		slices.Reverse(calls)
	}

	switch {
	case testing.Short(): // any coordination would order the calls, and so hide a data race
		inOrder(calls)
	case slow != nil && r.number < jammedRounds:
		jam(slow, calls)
	default:
		r.overlapped = r.atOnce(calls)
	}
}

// LongName returns a string that takes tens of microseconds to hash or to search.
func LongName() string { return longName() }

var longName = sync.OnceValue(func() string { return strings.Repeat("x", 2<<20) }) //nolint:gochecknoglobals // never changes

// inOrder starts each call once the previous one has had a chance to run, and waits for them.
func inOrder(calls []func()) {
	var all sync.WaitGroup
	for _, call := range calls {
		all.Go(call)
		runtime.Gosched()
	}
	all.Wait()
}

// jam runs calls while many goroutines queue for a mutex in slow. Once they have waited for a millisecond, a sync.Mutex
// serves them strictly in turn. A call that unlocks it and locks it again then lets each of the other calls in between.
func jam(slow func(), calls []func()) {
	const (
		crowd    = 64
		toJam    = 7 * crowd // calls of slow, after which there seems to be no mutex to jam
		toFinish = 4 * crowd // further calls of slow, so the jam lasts for four turns
	)
	var count, limit, previous, inTurn atomic.Int64
	limit.Store(toJam)
	jammed := make(chan struct{})
	release := sync.OnceFunc(func() {
		limit.Store(count.Load() + toFinish)
		close(jammed)
	})

	var all sync.WaitGroup
	for me := range int64(crowd) {
		all.Go(func() {
			defer release()
			for count.Add(1) < limit.Load() {
				slow()
				if previous.Swap(me) == me {
					inTurn.Store(0)
				} else if inTurn.Add(1) == crowd {
					release()
				}
			}
		})
	}

	<-jammed
	inOrder(calls)
	limit.Store(0)
	all.Wait()
}

// atOnce starts two of the calls at the same moment and the others as soon as it can.
// It reports whether one began while another was in progress.
func (r *Round) atOnce(calls []func()) bool {
	var ready, running atomic.Int64
	var overlapped atomic.Bool
	var all sync.WaitGroup
	for _, call := range calls {
		all.Go(func() {
			ready.Add(1)
			r.spin(func() bool { return ready.Load() > 1 })

			if running.Add(1) > 1 {
				overlapped.Store(true)
			}
			call()
			running.Add(-1)
		})
	}
	all.Wait()
	return overlapped.Load()
}

// spin waits until done returns true. Unlike a goroutine that blocks, the caller then continues without delay.
func (r *Round) spin(done func() bool) {
	spins := 30_000 // about as long as it takes to wake another core
	if runtime.GOMAXPROCS(0) == 1 {
		spins = 1
	}
	for i := 1; !done(); i++ {
		if i%spins == 0 {
			r.waits.Add(1)
			runtime.Gosched()
		}
	}
}
