package lookup_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// The other tests check the rules one by one. These check them together, and run once the others pass.

// similarIdentities has groups of identities that are easy to confuse.
var similarIdentities = [][]cluster.Identity{
	{user1, user2},
	{user1},
	{user1, cart1, user2},
	{{Kind: "user", Identity: "11"}, {Kind: "user1", Identity: "1"}},
	{{Kind: "user", Identity: "ann"}, {Kind: "user", Identity: "Ann"}, {Kind: "User", Identity: "ann"}},
	{{Kind: "user", Identity: "eu:1"}, {Kind: "user:eu", Identity: "1"}, {Kind: "user", Identity: "eu-1"}, {Kind: "user-eu", Identity: "1"}},
	{{Kind: "user", Identity: "a/1"}, {Kind: "user", Identity: "a//1"}, {Kind: "user", Identity: "a"}},
}

var (
	errFull = errors.New("out of memory")

	// startErrors has the results of Start, which may fail with a context's error of its own.
	startErrors = []error{nil, errFull, nil, nil, nil, context.DeadlineExceeded, nil, context.Canceled, nil, actor.ErrNotDelivered}
)

func TestLocator_FollowsAllRules(t *testing.T) {
	story.Model(t, 50, "In any sequence of calls, the Locator on n1 does what the README says.", func(p *story.Play) []story.Move {
		g := &generator{model: newModel(p), identities: story.Pick(p, similarIdentities...)}
		return []story.Move{
			{Weight: 10, Do: g.anyLookup},
			{Weight: 6, Do: g.anyStartReturns},
			{Weight: 5, Do: g.anyActorEnds},
			{Weight: 3, Do: g.anyOwnerChanges},
			{Weight: 2, Do: g.anyAskReturns},
			{Weight: 2, Do: g.anyCallerCancels},
			{Weight: 1, Do: g.timePasses},
		}
	})
}

// A generator takes random steps with a model.
type generator struct {
	*model
	identities []cluster.Identity
	callers    int
}

func (g *generator) identity() cluster.Identity { return story.Pick(g.Play, g.identities...) }

func (g *generator) anyLookup() {
	id, method := g.identity(), story.Pick(g.Play, "Locate", "Serve")
	timeout := story.Pick(g.Play, 0, time.Second, 0, -time.Second, 0, time.Minute)
	g.Repeat(g.Many(), func(int) {
		g.callers++
		g.lookUp(&request{number: g.callers, method: method, id: id, timeout: timeout})
	})
	g.check()
}

func (g *generator) anyStartReturns() {
	g.finishStart(g.identity(), story.Pick(g.Play, startErrors...))
	g.check()
}

// anyActorEnds reports the newest actor, which may still be starting, or older ones, or one on another member.
func (g *generator) anyActorEnds() {
	id := g.identity()
	nth := g.node.started(id) - story.Pick(g.Play, 0, 1, 0, 2)
	address := story.Pick(g.Play, here.Address, here.Address, here.Address, "host2")
	g.Repeat(g.Many(), func(older int) { g.ended(id, pidOf(address, id, nth-older)) })
	g.check()
}

func (g *generator) anyOwnerChanges() {
	id := g.identity()
	o := story.Pick(g.Play,
		ownership{member: cluster.Member{ID: "n2", Address: "host2", Status: cluster.Up}},
		ownership{member: here},
		ownership{err: &cluster.NoHostError{ID: id}},
		ownership{member: cluster.Member{ID: "n1.2", Address: here.Address, Status: cluster.Up}}, // n1 after a restart
		ownership{member: here},
		ownership{member: cluster.Member{ID: "n3", Address: "host3", Status: cluster.Up}},
		ownership{member: cluster.Member{ID: here.ID, Address: here.Address, Status: cluster.Up, Kinds: []string{id.Kind}, Weight: 2}},
		ownership{err: errors.New("no view yet")},
		ownership{member: here},
	)
	if o.err != nil {
		g.Note("Owner(%s) now fails with %q", id, o.err)
	} else {
		g.Note("%s now belongs to %s at %s", id, o.member.ID, o.member.Address)
	}
	g.node.setOwner(id, o)
}

func (g *generator) anyAskReturns() {
	for _, r := range g.waiting {
		if r.awaits.isAsk {
			moved := &cluster.MovedError{ID: r.id, Owner: story.Pick(g.Play, here, cluster.Member{ID: "n3", Address: "host3"})}
			r.awaits.finish(g.Play, story.Pick[error](g.Play, nil, errors.New("no reply"), moved, nil, actor.ErrNotDelivered))
			break
		}
	}
	g.check()
}

func (g *generator) anyCallerCancels() {
	if len(g.waiting) == 0 {
		return
	}
	r := story.Pick(g.Play, g.waiting...)
	if story.Pick(g.Play, false, true) {
		g.Note("%v cancels its context, with the cause %q", r, errCause)
		r.cancel(errCause)
	} else {
		g.Note("%v cancels its context", r)
		r.cancel(nil)
	}
	g.check()
}

func (g *generator) timePasses() {
	d := story.Pick(g.Play, time.Second, time.Minute, 1000*time.Hour)
	g.Note("%v pass", d)
	story.Advance(d)
	g.check()
}

func TestLocator_HasNoSizeLimit(t *testing.T) {
	advice := story.Failure{Lesson: "Check for a fixed limit, such as the size of a pool, a channel or a table."}
	story.Script(t, "The rules hold for more than a thousand identities, callers and calls of Ended.", advice, func(p *story.Play) {
		const many = 1100
		m, callers := newModel(p), 0
		guest := func(i int) cluster.Identity { return cluster.NewClusterIdentity("guest", fmt.Sprint(i)) }
		locate := func(id cluster.Identity) {
			callers++
			m.lookUp(&request{number: callers, method: "Locate", id: id})
		}

		p.Repeat(many, func(i int) { locate(guest(i)) })
		p.Repeat(many, func(i int) { m.finishStart(guest(i), nil) })
		p.Repeat(many, func(i int) { locate(guest(i)) })
		m.check()

		p.Repeat(many, func(int) { locate(user1) })
		m.finishStart(user1, nil)
		m.check()

		locate(user2)
		p.Repeat(many, func(i int) { m.ended(user2, pidOf(here.Address, user2, -i)) })
		m.ended(user2, pidOf(here.Address, user2, 1))
		p.Repeat(many, func(i int) { m.ended(user2, pidOf(here.Address, user2, -many-i)) })
		m.finishStart(user2, nil)
		locate(user2)
		m.check()
	})
}
