package eviction_test

import (
	"errors"
	"testing"
	"time"

	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// The other tests check the rules one by one. These check them together, and run once the others pass.

// similarIdentities has groups of identities, some of which are easy to confuse.
var similarIdentities = [][]cluster.Identity{
	{user(1), user(2), user(3)},
	{user(1), user(2)},
	{user(1), user(2), user(3), user(4), user(5), user(6)},
	{user(1), {Kind: "cart", Identity: "1"}, user(11), {Kind: "user1", Identity: "1"}},
	{{Kind: "user", Identity: "ann"}, {Kind: "user", Identity: "Ann"}, {Kind: "user", Identity: "eu:1"}, {Kind: "user:eu", Identity: "1"}},
	{{Kind: "user", Identity: "a/1"}, {Kind: "user", Identity: "a/2"}, {Kind: "user", Identity: "a"}},
}

var (
	// Messages may be equal, and need not be comparable. Only the pointers of the lifecycle messages are quiet.
	workMessages = []any{"a", "b", "c", 0, nil, []string{"x", "y"}, []any{1, 2}, "", actor.Stopping{}, errors.ErrUnsupported}

	quietMessages = []any{
		probe{}, &probe{}, &actor.Started{}, &actor.Restarting{}, &actor.Stopping{}, &actor.Stopped{},
		&actor.PoisonPill{}, &actor.Terminated{}, &actor.ReceiveTimeout{},
	}
)

func TestPassivator_FollowsAllRules(t *testing.T) {
	story.AfterExamples(t)
	begun := begunIn(t)
	story.Model(t, 80, "In any sequence of calls, the Passivator does what the README says.", func(p *story.Play) []story.Move {
		every := story.Pick(p, time.Second, time.Second, 20*time.Millisecond, time.Hour)
		m := newModel(p, eviction.Policy{
			Sweep: every,
			Idle:  story.Pick(p, every, 0, 2*every, 0, every/4, 5*every/2, 10*every),
			Most:  begun.most(story.Pick(p, 0, 1, 2, 3, 2, 1, 50)),
		})
		ids := story.Pick(p, similarIdentities...)

		// withIdentity makes a move from a call. A moment usually passes after it, so that ties are rare.
		withIdentity := func(call func(id cluster.Identity)) func() {
			return func() {
				call(story.Pick(p, ids...))
				m.pass(story.Pick(p, every/1000, 0, every/1000, time.Nanosecond))
			}
		}
		deliver := func(id cluster.Identity) {
			message := story.Pick(p, workMessages...)
			p.Repeat(p.Many(), func(int) { m.deliver(id, message) })
		}
		handleAll := func(id cluster.Identity) {
			if a := m.actors[id]; a != nil {
				p.Repeat(len(a.queued), func(int) { m.handled(id) })
			}
		}
		pass := func() {
			next := m.untilSweep()
			m.pass(story.Pick(p, next, every/4, every, next-time.Nanosecond, next, 3*every) + time.Duration(p.Many()-1)*every)
		}
		moves := []story.Move{
			{Weight: 5, Do: pass},
			{Weight: 7, Do: withIdentity(m.started)},
			{Weight: 5, Do: withIdentity(deliver)},
			{Weight: 3, Do: withIdentity(m.handled)},
			{Weight: 3, Do: withIdentity(handleAll)},
			{Weight: 3, Do: withIdentity(m.ended)},
		}
		if !begun.quiet {
			return moves
		}
		return append(moves,
			story.Move{Weight: 1, Do: withIdentity(func(id cluster.Identity) { m.deliverQuiet(id, story.Pick(p, quietMessages...)) })},
			story.Move{Weight: 1, Do: withIdentity(func(id cluster.Identity) { m.handledQuiet(id, story.Pick(p, quietMessages...)) })},
		)
	})
}

func TestRun_SweepHasNoSizeLimit(t *testing.T) {
	story.Sequential(t)
	begun := begunIn(t)
	advice := story.Failure{Misconception: "a-sweep-in-batches", Lesson: "Check for a fixed limit, such as the size of a batch or a table."}
	story.Script(t, "The rules hold for thousands of actors.", advice, func(p *story.Play) {
		const actors = 5500
		m := newModel(p, eviction.Policy{Idle: 2 * sweep, Sweep: sweep, Most: begun.most(actors * 3 / 4)})
		p.Repeat(actors, func(i int) {
			m.started(user(i))
			if i%10 == 0 {
				m.pass(time.Microsecond)
			}
		})
		m.pass(3 * sweep) // a limit evicts a quarter, and the idle timeout the rest
		p.Repeat(actors, func(i int) { m.ended(user(i)) })
	})
}

func TestDeliver_HasNoSizeLimit(t *testing.T) {
	advice := story.Failure{Lesson: "Check for a fixed limit, such as the size of a buffer or a counter."}
	story.Script(t, "The rules hold for thousands of messages.", advice, func(p *story.Play) {
		const queued = 1024
		m := newModel(p, byIdle)
		m.started(user(1))
		p.Repeat(queued, func(i int) { m.deliver(user(1), i) })
		m.pass(2 * idle)
		p.Repeat(queued-1, func(int) { m.handled(user(1)) })
		m.pass(2 * idle)
		m.handled(user(1))
		m.pass(2 * idle)

		p.Repeat(17_000, func(i int) { m.deliver(user(1), i) }) // the actor is now stopping
		m.ended(user(1))
	})
}
