package eviction_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// These tests look for unlucky timing, in which a call comes between two steps that should be one. The race
// detector can't find that if each step takes the lock.

// A sweeper is a Passivator whose Run is held up in stop, so that the test decides when the next sweep begins.
type sweeper struct {
	*eviction.Passivator
	s       *story.Story
	sweep   func()   // lets that sweep begin
	stopped sync.Map // the identities that stop was called for
}

// newSweeper starts the actors ids. They have all been idle for long enough when the next sweep begins.
// The first has been idle the longest, so a sweep that sorts them meets them in the same order as the test's calls.
func newSweeper(ctx context.Context, s *story.Story, ids []cluster.Identity) *sweeper {
	resume, decoy := make(chan struct{}), cluster.NewClusterIdentity("decoy", "1")
	p := &sweeper{s: s, sweep: func() { close(resume) }}
	p.Passivator = eviction.New(eviction.Policy{Idle: sweep, Sweep: sweep}, func(id cluster.Identity) {
		select {
		case <-resume:
		case <-ctx.Done():
		}
		p.stopped.Store(id, true)
	})

	p.start(decoy)
	go p.Run(ctx)
	story.Advance(sweep / 2)
	for _, id := range ids {
		p.start(id)
		story.Advance(time.Nanosecond)
	}
	story.Advance(3 * sweep / 2) // the first sweep stops the decoy, and the second one is overdue
	return p
}

func (p *sweeper) start(id cluster.Identity) {
	p.s.Need(p.Started(id), story.Failure{Happened: "Started rejected an identity that has no actor.", Read: "one-activation-at-a-time"})
}

func (p *sweeper) wasStopped(id cluster.Identity) bool {
	_, stopped := p.stopped.Load(id)
	return stopped
}

// slow holds the Passivator's lock for a while, and changes nothing.
func (p *sweeper) slow() { p.Ended(cluster.Identity{Kind: "unknown", Identity: story.LongName()}) }

// check fails the test unless ok is true.
func (p *sweeper) check(ok bool, read, format string, args ...any) {
	if !ok {
		p.s.Fatal(story.Failure{
			Happened: fmt.Sprintf(format, args...),
			Lesson:   "Each method must be atomic. Check whether one of them unlocks, and then acts on what it saw before.",
			Read:     read,
		})
	}
}

// checkHeld requires that a message that arrived during a sweep was buffered exactly if that sweep stopped its actor.
func (p *sweeper) checkHeld(id cluster.Identity, held bool) {
	stopped := p.wasStopped(id)
	p.check(held || !stopped, bufferSection, "A message for %s arrived during a sweep. Deliver returned false, but the sweep stopped the actor.", id)
	p.check(stopped || !held, bufferSection, "A message for %s arrived during a sweep. Deliver buffered it, but the actor was not stopped.", id)
}

func users(n int) (ids []cluster.Identity) {
	for i := range n {
		ids = append(ids, user(i))
	}
	return ids
}

func TestRun_SweepIsAtomic(t *testing.T) {
	story.AfterExamples(t)
	story.Bubble(t, "A call that overlaps a sweep acts as if it came before the sweep, or after it.", func(t *testing.T, s *story.Story) {
		const each = 10
		ids := users(4 * each)
		receiving, working, finishing, replaced := ids[:each], ids[each:2*each], ids[2*each:3*each], ids[3*each:]

		story.Contend(40, func(r *story.Round) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			p := newSweeper(ctx, s, ids)
			for _, id := range finishing {
				p.Deliver(id, "m")
			}

			var receivingHeld, workingHeld [each]bool
			var errs [each]error
			forEach := func(f func(i int)) func() {
				return func() {
					for i := range each {
						f(i)
					}
				}
			}
			r.Together(p.slow,
				p.sweep,
				forEach(func(i int) { receivingHeld[i] = p.Deliver(receiving[i], "m") }),
				forEach(func(i int) {
					if workingHeld[i] = p.Deliver(working[i], "m"); !workingHeld[i] {
						p.Handled(working[i], "m")
					}
				}),
				forEach(func(i int) {
					p.Ended(replaced[i])
					errs[i] = p.Started(replaced[i])
				}),
				forEach(func(i int) { p.Handled(finishing[i], "m") }),
			)
			story.Advance(0)

			for i := range each {
				p.checkHeld(receiving[i], receivingHeld[i])
				p.checkHeld(working[i], workingHeld[i])
				p.check(!p.wasStopped(finishing[i]), "when-an-actor-is-idle", "%s finished a long message during a sweep, and was stopped.", finishing[i])
				p.check(errs[i] == nil && !p.Deliver(replaced[i], "m"), "one-activation-at-a-time",
					"%s ended during the sweep for which it was due. Its successor was rejected, or counts as stopping.", replaced[i])
			}
		})
	})
}

func TestPassivator_CallsAreAtomic(t *testing.T) {
	story.AfterExamples(t)
	story.Bubble(t, "While actors end and start, no buffered message is lost, and no identity gets two actors.", func(t *testing.T, s *story.Story) {
		const each = 10
		ids := users(2 * each)
		stopping, fresh := ids[:each], ids[each:]

		story.Contend(40, func(r *story.Round) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			p := newSweeper(ctx, s, stopping)
			p.sweep()
			story.Advance(0)

			var ending, held, returned, accepted atomic.Int64
			end := func() {
				for i, id := range stopping {
					ending.Store(int64(i))
					returned.Add(int64(len(p.Ended(id))))
				}
			}
			deliver := func() {
				for range 2 * each {
					if p.Deliver(stopping[ending.Load()], "m") {
						held.Add(1)
					}
				}
			}
			start := func() {
				for _, id := range fresh {
					if p.Started(id) == nil {
						accepted.Add(1)
					}
				}
			}
			r.Together(p.slow, end, deliver, start, start)

			p.check(held.Load() == returned.Load(), bufferSection,
				"While actors were ending, Deliver buffered %d messages for them, but Ended returned %d.", held.Load(), returned.Load())
			p.check(accepted.Load() == each, "one-activation-at-a-time",
				"Two goroutines called Started for the same %d identities, and %d calls succeeded.", each, accepted.Load())
		})
	})
}
