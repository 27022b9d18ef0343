package router_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/router"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A caller sends a job to a front actor, which passes it on to workers. This file crosses every way of sending with what the
// front does, the state of the workers, and the nodes of all three. No node or connection fails. It checks that:
//
//   - each send, Forward and Stash ends in a handler, an error for the caller, or a dead letter;
//   - no worker runs a job twice, or runs one whose caller was told that it was not delivered;
//   - whether a job runs doesn't depend on which actors share a node.

const timeout = 5 * time.Second

var (
	// The front is a plain actor, or a virtual actor of the kind after "to".
	ways = []string{"Send", "Request", "RequestFuture", "Ask", "canceled Ask", "timer", "Publish", "Publish to eventual",
		"cluster.Send to eventual", "cluster.Send to strict", "cluster.Request to eventual", "cluster.Request to strict",
		"Ask without a deadline", "cluster.Request to filtered", "cluster.Request to durable"}
	// The steps after a semicolon run when the job returns from the stash.
	fronts = []string{"forward", "reply forward", "error forward", "forward reply", "forward stop", "forward poison",
		"reenter", "reply send",
		"stash; forward", "stash stop; forward", "stash crash; forward",
		"reply stash; send", "reply hold; send", "hold reply; send", "reply stash stop; send", "reply stash crash; send",
		"round-robin", "random", "hash", "broadcast"}
	// What the job finds. Of a broadcast's three workers, the first is always idle.
	workers = []string{"idle", "busy", "backlogged", "stopping", "poisoned", "restarting", "panicking", "full", "gone"}
	// The nodes of the caller, the front and the workers.
	placements = []string{"AAA", "BAA", "AAB", "BAB", "BAC"}

	routings = map[string]func() router.Routing{
		"round-robin": router.RoundRobin, "random": router.Random, "hash": router.ConsistentHash, "broadcast": router.ToAll}
)

var errSoldOut = errors.New("sold out")

type Job struct{ Trip int }

func (j Job) Hash() string { return strconv.Itoa(j.Trip) }

// A trip is one combination, and the record of its job.
type trip struct {
	way, front, worker, placement string
	job                           Job
	next                          atomic.Pointer[actor.PID] // the worker or router

	owed    atomic.Int32 // hand-offs that have reached neither a handler nor the dead letters
	runs    [3]atomic.Int32
	stashed atomic.Bool
	err     atomic.Pointer[error]
}

func (p *trip) name(role any) string { return fmt.Sprintf("trip%d-%v", p.job.Trip, role) }

func (p *trip) told(_ any, err error) {
	if err != nil && !strings.Contains(err.Error(), errSoldOut.Error()) { // that is an answer, so the job must still run
		p.err.Store(&err)
	}
}

func reply(ctx actor.Context) {
	if ctx.Sender() != nil {
		ctx.Respond("ok")
	}
}

// onJob returns an actor that also runs any function that it is sent.
func onJob(handle func(actor.Context, Job), opts ...actor.PropsOption) *actor.Props {
	return actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case func(actor.Context):
			m(ctx)
		case Job:
			handle(ctx, m)
		}
	}, opts...)
}

func (p *trip) atFront(ctx actor.Context) {
	p.owed.Add(-1)
	steps, later, _ := strings.Cut(p.front, ";")
	if p.stashed.Load() {
		steps = later
	}
	for step := range strings.FieldsSeq(steps) {
		switch step {
		case "reply":
			reply(ctx)
		case "error":
			ctx.Respond(errSoldOut)
		case "stop":
			ctx.Stop(ctx.Self())
		case "poison":
			ctx.Poison(ctx.Self())
		case "crash":
			ctx.Send(ctx.Self(), func(actor.Context) { panic("front") })
		case "stash", "hold":
			p.owed.Add(1)
			p.stashed.Store(true)
			ctx.Stash()
			delay := map[string]time.Duration{"stash": 100 * time.Millisecond, "hold": 2 * timeout}[step]
			ctx.System().Scheduler().SendOnce(delay, ctx.Self(), actor.Context.UnstashAll)
		case "reenter":
			p.owed.Add(1)
			ctx.ReenterAfter(ctx.System().NewFuture(100*time.Millisecond), func(any, error) { ctx.Forward(p.next.Load()) })
		case "send":
			p.owed.Add(1)
			ctx.Send(p.next.Load(), p.job)
		case "broadcast":
			p.owed.Add(3)
			ctx.Forward(p.next.Load())
		default:
			p.owed.Add(1)
			ctx.Forward(p.next.Load())
		}
	}
}

func (p *trip) spawnWorker(s *actor.System, i int, state string) *actor.PID {
	pid, _ := s.SpawnNamed(onJob(func(ctx actor.Context, _ Job) {
		p.owed.Add(-1)
		if p.runs[i].Add(1); state == "panicking" {
			panic("worker")
		}
		reply(ctx)
	}, actor.WithMailboxLimit(map[string]int{"full": 1}[state])), p.name(i))
	s.Send(pid, func(ctx actor.Context) {
		block := func(d time.Duration) { _, _ = ctx.System().NewFuture(d).Wait(ctx) }
		switch state {
		case "busy":
			block(2 * time.Second)
		case "backlogged":
			block(2 * timeout)
		case "stopping":
			block(2 * time.Second)
			ctx.Stop(pid)
		case "poisoned":
			ctx.Poison(pid)
			block(2 * time.Second)
		case "restarting":
			block(2 * time.Second)
			panic("worker")
		case "full":
			ctx.Send(pid, "filler")
			block(2 * time.Second)
		case "gone":
			ctx.Stop(pid)
		}
	})
	return actor.NewPID(pid.Address, pid.ID)
}

func (p *trip) run(t *testing.T, nodes []*testkit.Node, home int, frontProps *actor.Props) {
	way, kind, virtual := strings.Cut(p.way, " to ")
	id := cluster.Identity{Kind: kind, Identity: p.name("front")}
	var front *actor.PID
	var err error
	if virtual {
		front, err = nodes[home].Locate(t.Context(), id)
	} else {
		front, err = nodes[home].System().SpawnNamed(frontProps, id.Identity)
	}
	if way == "Publish" && virtual {
		err = errors.Join(err, pubsub.SubscribeIdentity(t.Context(), nodes[home].Cluster, p.name("topic"), id))
	} else if way == "Publish" {
		err = errors.Join(err, pubsub.Subscribe(t.Context(), nodes[home].Cluster, p.name("topic"), front))
	}
	if err != nil {
		t.Error(err)
		return
	}
	front = actor.NewPID(front.Address, front.ID)
	home = slices.IndexFunc(nodes, func(n *testkit.Node) bool { return n.System().Address() == front.Address })
	node := func(role int) *cluster.Cluster { return nodes[(home+int(p.placement[role]-'A'))%3].Cluster }

	states := []string{p.worker}
	if p.front == "broadcast" {
		states = []string{"idle", p.worker, p.worker}
	}
	var pids []*actor.PID
	for i, state := range states {
		pids = append(pids, p.spawnWorker(node(2).System(), i, state))
	}
	next := pids[0]
	if routing := routings[p.front]; routing != nil {
		next, _ = node(1).System().SpawnNamed(router.NewGroup(routing, pids), p.name("router"))
	}
	p.next.Store(next)
	<-time.After(100 * time.Millisecond)

	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	p.owed.Add(1)
	switch s := node(0).System(); way {
	case "Send":
		s.Send(front, p.job)
	case "Request":
		s.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				ctx.Request(front, p.job)
			case error:
				p.told(nil, m)
			}
		}))
	case "RequestFuture":
		p.told(s.RequestFuture(front, p.job, timeout).Result())
	case "canceled Ask":
		time.AfterFunc(time.Second, cancel)
		fallthrough
	case "Ask":
		p.told(s.Ask(ctx, front, p.job))
	case "Ask without a deadline":
		patient, giveUp := context.WithCancel(t.Context())
		defer giveUp()
		time.AfterFunc(4*timeout, giveUp)
		p.told(s.Ask(patient, front, p.job))
	case "timer":
		s.Scheduler().SendOnce(time.Millisecond, front, p.job)
	case "Publish":
		p.told(nil, pubsub.Publish(ctx, node(0), p.name("topic"), p.job))
	case "cluster.Send":
		p.told(nil, cluster.Send(ctx, node(0), id, p.job))
	case "cluster.Request":
		p.told(cluster.Request[string](ctx, node(0), id, p.job))
	}
}

func knowJobs(_ int, c *cluster.Config) *cluster.Config {
	c.Remote = c.Remote.With(remote.WithTypes(Job{}))
	return c
}

func runAll(t *testing.T, trips []*trip, random *rand.Rand) {
	front := onJob(func(ctx actor.Context, j Job) { trips[j.Trip].atFront(ctx) })
	number := regexp.MustCompile(`trip(\d+)-`)
	deadLetter := func(event any) {
		if letter, ok := event.(*actor.DeadLetter); ok {
			switch m := letter.Message.(type) {
			case Job:
				trips[m.Trip].owed.Add(-1)
			case remote.Bounced:
				if found := number.FindStringSubmatch(letter.To.ID); found != nil && strings.HasSuffix(m.Type, "Job") {
					i, _ := strconv.Atoi(found[1])
					trips[i].owed.Add(-1)
				}
			}
		}
	}
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		c.Network.Shape(testkit.Link{Latency: time.Duration(1+random.IntN(3)) * time.Millisecond})
		nodes := c.Nodes()
		for _, n := range nodes {
			defer n.System().Events().Subscribe(deadLetter)()
		}
		var running sync.WaitGroup
		for _, i := range random.Perm(len(trips)) {
			home := random.IntN(3)
			running.Go(func() { trips[i].run(t, nodes, home, front) })
			testkit.Advance(time.Millisecond)
		}
		running.Wait()
		testkit.Advance(3 * timeout)
	}, testkit.WithSharedMessages(), testkit.WithLookup(partition.New()),
		testkit.WithKinds(pubsub.Kind(), cluster.NewKind("strict", front), cluster.NewKind("eventual", front, cluster.Eventual()),
			cluster.NewKind("filtered", front), cluster.NewKind("durable", front, state.Durable(memory.New(), state.Type[int]{}))),
		testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
			c = knowJobs(0, c)
			if strings.HasSuffix(trips[0].way, "filtered") {
				return c.With(cluster.WithIncomingFilters(func(next cluster.CallFunc) cluster.CallFunc { return next }))
			}
			return c
		}))
}

func (p *trip) ran() []int32 { return []int32{p.runs[0].Load(), p.runs[1].Load(), p.runs[2].Load()} }

// excused reports whether the job's fate may depend on news that its worker's node lacks: that the caller has canceled, or
// that another actor has answered since the job was forwarded. That node skips or rejects it like any other request.
func (p *trip) excused() bool {
	if err := p.err.Load(); err != nil && errors.Is(*err, context.Canceled) {
		return true
	}
	if err := p.err.Load(); err != nil && strings.HasSuffix(p.way, "durable") && errors.Is(*err, actor.ErrUnknownOutcome) {
		return true // a durable front keeps waiting for a local worker's answer, in order to store it
	}
	waits := strings.Contains(p.way, "Ask") || strings.Contains(p.way, "Request") && p.way != "Request"
	return waits && (p.front == "forward reply" || p.front == "broadcast") && p.placement != "AAA" &&
		slices.Contains([]string{"backlogged", "stopping", "poisoned", "full", "gone"}, p.worker)
}

// fault returns what went wrong, or "".
func (p *trip) fault() string {
	switch err, most := p.err.Load(), slices.Max(p.ran()); {
	case most > 1:
		return "ran twice"
	case err != nil && errors.Is(*err, actor.ErrNotDelivered) && most > 0 && p.way != "Request": // an actor is told of each copy
		return "ran although not delivered"
	case err == nil && p.owed.Load() > 0 && !p.excused():
		return "vanished"
	}
	return ""
}

// tripsOf returns the trips for a way of sending. Those that differ only in their placement are adjacent.
func tripsOf(way string) (trips []*trip) {
	for _, front := range fronts {
		for _, worker := range workers {
			if front == "broadcast" && worker == "gone" {
				continue // the router has removed them
			}
			for _, placement := range placements {
				trips = append(trips, &trip{way: way, front: front, worker: worker, placement: placement, job: Job{len(trips)}})
			}
		}
	}
	return trips
}

func TestEveryMessageIsAccountedFor_Slow(t *testing.T) {
	if testing.Short() {
		t.Skip("crosses thousands of combinations")
	}
	for i, way := range ways {
		t.Run(way, func(t *testing.T) {
			trips := tripsOf(way)
			runAll(t, trips, rand.New(rand.NewPCG(uint64(i), 0)))
			for same := range slices.Chunk(trips, len(placements)) {
				for _, p := range same {
					fault := p.fault()
					if fault == "" && !p.excused() && !slices.Equal(p.ran(), same[0].ran()) {
						fault = "differs from one node"
					}
					if fault != "" {
						t.Errorf("%s: front %q, worker %s, nodes %s, runs %v", fault, p.front, p.worker, p.placement, p.ran())
					}
				}
			}
		})
	}
}
