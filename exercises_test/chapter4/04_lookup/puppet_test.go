package lookup_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

var here = cluster.Member{ID: "n1", Address: "host1", Status: cluster.Up}

// puppet is the model's Node, on n1. Its Start and Ask block until the test finishes them.
type puppet struct {
	over <-chan struct{} // closed when the test ends

	mu      sync.Mutex
	owners  map[cluster.Identity]ownership // n1 by default
	actors  map[cluster.Identity]int       // the number of calls of Start
	asks    int                            // the number of calls of Ask
	pending []*call                        // the calls that the model has not taken yet
}

// ownership is a result of Node.Owner.
type ownership struct {
	member cluster.Member
	err    error
}

func newPuppet(p *story.Play) *puppet {
	return &puppet{over: p.Ctx.Done(), owners: map[cluster.Identity]ownership{}, actors: map[cluster.Identity]int{}}
}

func (n *puppet) Self() cluster.Member { return here }

func (n *puppet) Owner(id cluster.Identity) (cluster.Member, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if o, moved := n.owners[id]; moved {
		return o.member, o.err
	}
	return here, nil
}

func (n *puppet) Start(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	n.mu.Lock()
	n.actors[id]++
	pid := pidOf(here.Address, id, n.actors[id])
	n.mu.Unlock()
	return n.block(&call{name: startName(id), ctx: ctx, pid: pid})
}

func (n *puppet) Ask(ctx context.Context, m cluster.Member, id cluster.Identity) (*actor.PID, error) {
	n.mu.Lock()
	n.asks++
	pid := actor.NewPID(m.Address, fmt.Sprint("remote", n.asks))
	n.mu.Unlock()
	return n.block(&call{name: askName(m, id), isAsk: true, ctx: ctx, pid: pid})
}

func (n *puppet) block(c *call) (*actor.PID, error) {
	c.finished = make(chan struct{})
	n.mu.Lock()
	n.pending = append(n.pending, c)
	n.mu.Unlock()

	select {
	case <-c.finished:
		return c.pid, c.err
	case <-c.ctx.Done():
		return nil, fmt.Errorf("%w: %w", c.ctx.Err(), actor.ErrNotDelivered)
	case <-n.over:
		return nil, errors.New("the test is over")
	}
}

func startName(id cluster.Identity) string { return "Start(" + id.String() + ")" }

func askName(m cluster.Member, id cluster.Identity) string {
	return "Ask(" + m.ID + " at " + m.Address + ", " + id.String() + ")"
}

// pidOf returns the PID of the nth actor of id.
func pidOf(address string, id cluster.Identity, nth int) *actor.PID {
	return actor.NewPID(address, fmt.Sprintf("%s#%d", id, nth))
}

func (n *puppet) setOwner(id cluster.Identity, o ownership) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.owners[id] = o
}

// started returns how often Start has been called for id.
func (n *puppet) started(id cluster.Identity) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.actors[id]
}

// take returns a new call with the given name, or nil.
func (n *puppet) take(name string) *call {
	return n.takeIf(func(c *call) bool { return c.name == name })
}

// takeFor is like take, for a call with the context of r.
func (n *puppet) takeFor(r *request, name string) *call {
	return n.takeIf(func(c *call) bool { return c.name == name && c.caller() == r })
}

// unexpected returns any call that has not been taken, or nil.
func (n *puppet) unexpected() *call { return n.takeIf(func(*call) bool { return true }) }

func (n *puppet) takeIf(wanted func(*call) bool) *call {
	n.mu.Lock()
	defer n.mu.Unlock()
	i := slices.IndexFunc(n.pending, wanted)
	if i < 0 {
		return nil
	}
	c := n.pending[i]
	n.pending = slices.Delete(n.pending, i, i+1)
	return c
}

// A call is a call that the Locator has made to its Node.
type call struct {
	name     string
	isAsk    bool
	ctx      context.Context
	finished chan struct{}

	pid        *actor.PID // what it returns, unless it fails
	err        error
	returned   bool
	endedEarly bool // Ended was called for pid before the call returned
}

// failedCall stands for a call that has returned err.
func failedCall(name string, err error) *call { return &call{name: name, err: err, returned: true} }

// finish makes c return, and waits until the Locator has reacted.
func (c *call) finish(p *story.Play, err error) {
	if err != nil {
		c.pid, c.err = nil, err
	}
	c.returned = true
	p.Note("%s returns %s", c.name, c.result())
	close(c.finished)
	story.Advance(0)
}

func (c *call) result() string { return describe(c.pid, c.err) }

func describe(pid *actor.PID, err error) string {
	if moved, ok := errors.AsType[*cluster.MovedError](err); ok {
		return fmt.Sprintf("a MovedError for %s, with the owner %s at %s", moved.ID, moved.Owner.ID, moved.Owner.Address)
	}
	if err != nil {
		return fmt.Sprintf("the error %q", err)
	}
	return pid.String()
}
