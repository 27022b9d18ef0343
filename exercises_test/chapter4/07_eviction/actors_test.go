package eviction_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// job is a message for a real actor. Jobs are numbered per identity.
type job struct {
	id    cluster.Identity
	nth   int
	takes time.Duration
}

func (j job) String() string { return fmt.Sprint("job ", j.nth) }

// host is a member that runs real actors under the control of a Passivator.
type host struct {
	s          *story.Story
	system     *actor.System
	passivator *eviction.Passivator

	mu     sync.Mutex                      // serializes queueing, starting and stopping
	starts int                             // guarded by mu, as are active and fault
	active map[cluster.Identity]*actor.PID // actors that have started and not yet ended
	fault  string                          // the first failure

	doing  sync.Mutex // guards the fields below
	pids   map[cluster.Identity]*actor.PID
	done   map[cluster.Identity][]int // job numbers, in order of completion
	ending map[cluster.Identity]int   // number of times each identity was stopped
}

func newHost(t *testing.T, s *story.Story, policy eviction.Policy) *host {
	// Provide a worker for every actor that blocks, so that timing doesn't depend on the
	// number of CPUs.
	h := &host{s: s, system: actor.NewSystem(actor.WithLogger(s.Logger()), actor.WithWorkers(8)),
		active: make(map[cluster.Identity]*actor.PID), pids: make(map[cluster.Identity]*actor.PID),
		done: make(map[cluster.Identity][]int), ending: make(map[cluster.Identity]int)}
	h.passivator = eviction.New(policy, h.stop)
	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())
	running.Go(func() { h.passivator.Run(ctx) })
	t.Cleanup(func() {
		cancel()
		_ = h.system.Shutdown(context.WithoutCancel(t.Context())) // the actors stop without a deadline
		running.Wait()
	})
	return h
}

// send queues a job, starting an actor first if necessary.
func (h *host) send(j job) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.active[j.id] == nil {
		h.start(j.id)
	}
	h.queue(j)
}

// queue delivers a job to an existing actor. h.mu must be held.
func (h *host) queue(j job) {
	if h.passivator.Deliver(j.id, j) {
		h.s.NoteAs(story.Message("callers", "Passivator", ""), j.id.String(), "%v is buffered", j)
		return
	}
	h.s.NoteAs(story.Message("callers", j.id.String(), ""), j.id.String(), "%v is queued", j)
	h.system.Send(h.active[j.id], j)
}

// start starts an actor. h.mu must be held.
func (h *host) start(id cluster.Identity) {
	if err := h.passivator.Started(id); err != nil {
		h.fail("Started(%s): %v", id, err)
	}
	h.s.Note(id.String(), "starts")
	h.starts++
	props := actor.PropsFromFunc(h.receive, actor.WithAfterStop(func(_ *actor.PID, _ error, _ bool, lost []actor.Envelope) { h.ended(id, lost) }))
	pid, err := h.system.SpawnNamed(props, fmt.Sprint(id, "#", h.starts))
	if err != nil {
		h.fail("%v", err)
	}
	h.active[id] = pid
	h.doing.Lock()
	defer h.doing.Unlock()
	h.pids[id] = pid
}

// receive runs jobs, and simulates a slow save when the actor stops.
func (h *host) receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case job:
		<-time.After(m.takes)
		h.doing.Lock()
		h.done[m.id] = append(h.done[m.id], m.nth)
		h.doing.Unlock()
		h.passivator.Handled(m.id, m)
	case *actor.Stopping:
		<-time.After(saving)
	}
}

const saving = 330 * time.Millisecond

// stop is the Passivator's callback. It may be called at any time.
func (h *host) stop(id cluster.Identity) {
	h.doing.Lock()
	pid := h.pids[id]
	h.ending[id]++
	h.doing.Unlock()
	h.s.NoteAs(story.Message("Passivator", id.String(), "poison pill"), id.String(), "gets a poison pill")
	h.system.Poison(pid)
}

// ended starts a new activation if any messages were buffered.
func (h *host) ended(id cluster.Identity, lost []actor.Envelope) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(lost) > 0 {
		h.fail("%v for %s was queued behind the poison pill", lost[0].Message, id)
	}
	held := h.passivator.Ended(id)
	h.s.Note(id.String(), "has ended")
	delete(h.active, id)
	if len(held) == 0 {
		return
	}
	h.start(id)
	for _, m := range held {
		h.queue(m.(job))
	}
}

// fail records the first failure. h.mu must be held.
func (h *host) fail(format string, args ...any) {
	if h.fault == "" {
		h.fault = fmt.Sprintf(format, args...)
	}
}

func (h *host) faults() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.fault
}
