package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/internal/gen/userpb"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
)

const (
	pause   = 50 * time.Millisecond  // between a user's visits in the scripted demo
	timeout = 500 * time.Millisecond // per visit
)

// answer is a user's latest reply.
type answer struct {
	*userpb.Visited
	at time.Time
}

// A load visits every user repeatedly, with one goroutine per user, and records the
// replies.
type load struct {
	node   *cluster.Cluster
	pause  time.Duration // between a user's visits
	cancel context.CancelFunc
	wait   sync.WaitGroup

	mu         sync.Mutex
	answers    map[cluster.Identity]answer
	answered   int
	failed     map[string]int // keyed by outcome
	example    error          // the latest failure
	audit      *audit         // nil if replies have no fencing tokens
	persistent bool           // users persist their visit counts
	lostVisits error          // the first loss of an acknowledged visit
	changed    chan struct{}  // closed and replaced after each reply
}

// startLoad visits users until stop is called. If fenced is true, it audits the fencing
// tokens in their replies.
func startLoad(ctx context.Context, node *cluster.Cluster, users []cluster.Identity, pause time.Duration, fenced bool) *load {
	ctx, cancel := context.WithCancel(ctx)
	l := &load{
		node:    node,
		pause:   pause,
		cancel:  cancel,
		answers: make(map[cluster.Identity]answer),
		failed:  make(map[string]int),
		changed: make(chan struct{}),
	}
	if fenced {
		l.audit = &audit{newest: make(map[cluster.Identity]*userpb.Visited)}
	}
	for _, id := range users {
		l.wait.Go(func() { l.visit(ctx, id) })
	}
	return l
}

// expectPersistence enables the check that no acknowledged visit is lost.
func (l *load) expectPersistence() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.persistent = true
}

// stop cancels the visits and waits for their goroutines to exit.
func (l *load) stop() {
	l.cancel()
	l.wait.Wait()
}

func (l *load) visit(ctx context.Context, id cluster.Identity) {
	select { // stagger the users
	case <-time.After(rand.N(l.pause)):
	case <-ctx.Done():
	}
	next := time.NewTicker(l.pause)
	defer next.Stop()
	for ctx.Err() == nil {
		once, cancel := context.WithTimeout(ctx, timeout)
		reply, err := userpb.NewUserGrainClient(l.node, id.Identity, grain.OfKind(id.Kind)).Visit(once, &userpb.Visit{})
		cancel()
		if ctx.Err() == nil {
			l.note(id, reply, err)
		}
		select {
		case <-ctx.Done():
		case <-next.C:
		}
	}
}

func (l *load) note(id cluster.Identity, reply *userpb.Visited, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.failed[outcome(err)]++
		l.example = err
		return
	}
	l.answered++
	if before := l.answers[id].GetVisits(); l.persistent && l.lostVisits == nil && reply.GetVisits() <= before {
		l.lostVisits = fmt.Errorf("demo: %v lost visits: its count is %d, but was previously %d", id, reply.GetVisits(), before)
	}
	l.answers[id] = answer{reply, time.Now()}
	if l.audit != nil {
		l.audit.check(id, reply)
	}
	close(l.changed)
	l.changed = make(chan struct{})
}

// outcome classifies a failed visit.
func outcome(err error) string {
	switch {
	case errors.Is(err, actor.ErrUnknownOutcome):
		return "outcome unknown"
	case errors.Is(err, actor.ErrNotDelivered):
		return "not executed"
	}
	return "rejected by the actor"
}

// state is a snapshot of a load.
type state struct {
	answers    map[cluster.Identity]answer
	hosts      map[string]int // number of users per member, by latest reply
	answered   int
	failed     map[string]int
	failures   int
	example    error
	audit      audit // counters only
	lostVisits error
}

func (l *load) state() (state, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := state{
		answers: make(map[cluster.Identity]answer, len(l.answers)), hosts: make(map[string]int),
		answered: l.answered, failed: make(map[string]int), example: l.example, lostVisits: l.lostVisits,
	}
	for id, a := range l.answers {
		s.answers[id] = a
		s.hosts[a.Member]++
	}
	for what, n := range l.failed {
		s.failed[what] = n
		s.failures += n
	}
	if l.audit != nil {
		s.audit = *l.audit
		s.audit.newest = nil
	}
	return s, l.changed
}

// await waits until ok returns true for the current state.
func (l *load) await(ctx context.Context, ok func(state) bool) (state, error) {
	for {
		s, changed := l.state()
		if ok(s) {
			return s, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return s, context.Cause(ctx)
		}
	}
}

// since reports whether every user has replied after t.
func (s state) since(users []cluster.Identity, t time.Time) bool {
	for _, id := range users {
		if !s.answers[id].at.After(t) {
			return false
		}
	}
	return true
}

// violation returns the safety violations that the load has seen, or nil.
func (s state) violation() error { return errors.Join(s.audit.fault, s.lostVisits) }
