package pubsub

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

const (
	managerName = "pubsub"
	// renewalInterval is how often a node renews its subscriptions, in addition to after each
	// membership change.
	renewalInterval = 5 * time.Second
	// maxWithdrawal is how long a leaving node tries to tell its topics.
	maxWithdrawal = time.Second
)

// A subscriptionManager is the actor that owns the subscriptions of plain actors that were made on one node. Topics keep
// those only for a limited time, so the subscription manager renews them. It passes the subscriptions of virtual actors on; see
// changeBatcher.
type subscriptionManager struct {
	c        *cluster.Cluster
	id       string // identifies this node to topics; fixed for the subscription manager's lifetime
	topics   map[string]*subscribers
	follows  map[subscriber]map[string]*subscription // subscriptions of each watched actor, by topic
	batchers map[string]*changeBatcher               // by topic
	versions versions                                // for all topics
	unwatch  func()                                  // stops the goroutine started by watch
}

// subscribers holds this node's subscriptions to one topic.
type subscribers struct {
	own    *localSubscribers // actors on this node; the topic sees only their relay
	others *groups           // actors on other nodes; the first group also includes the relay

	confirmed time.Time // when the topic last answered; zero if it never has
}

// subscription asks the subscription manager to add or remove a subscriber.
type subscription struct {
	topic string
	to    subscriber
	watch *actor.PID // the subscription ends when this actor stops; may be nil
	on    bool
	done  <-chan struct{} // closed once the caller no longer waits
	lost  error           // why the watched actor became unreachable
}

// renew asks the subscription manager to renew all subscriptions.
type renew struct{}

// withdraw asks the subscription manager to end the subscriptions of the node's own actors, because it is leaving.
type withdraw struct{}

var errCutOff = errors.New("pubsub: this node could not reach the topic for so long that its subscription lapsed")

// spawnManager starts the subscription manager of a node.
func spawnManager(c *cluster.Cluster) *actor.PID {
	id := c.System().ID() // captured once, because the ID changes if the member is removed and rejoins
	props := actor.PropsFromProducer(func() actor.Actor {
		return &subscriptionManager{c: c, id: id, topics: make(map[string]*subscribers),
			follows: make(map[subscriber]map[string]*subscription), batchers: make(map[string]*changeBatcher)}
	})
	if pid, err := c.System().SpawnNamed(props, managerName); err == nil {
		return pid
	}
	return actor.NewPID("", managerName) // it remains from a failed Join, or else Ask will report that the system has stopped
}

// Receive implements actor.Actor.
func (sm *subscriptionManager) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		sm.watch(ctx)
		ctx.System().Scheduler().SendRepeatedly(renewalInterval, renewalInterval, ctx.Self(), renew{})
	case *actor.Restarting, *actor.Stopped:
		sm.unwatch()
	case *subscription:
		if m.to.kind != "" {
			sm.changeIdentity(ctx, m)
		} else {
			sm.change(ctx, m)
		}
	case *actor.Terminated:
		to := toActor(sm.c, m.Who)
		if errors.Is(m.Reason, wire.ErrDropped) { // the subscriber wouldn't know that it must subscribe again
			ctx.Watch(m.Who)
			return
		}
		for topic, s := range sm.follows[to] {
			s.lost = m.Reason
			sm.change(ctx, &subscription{topic: topic, to: to})
		}
	case renew:
		sm.renew(ctx)
		sm.renewUnstored(ctx)
	case withdraw:
		sm.withdraw()
		ctx.Respond(true)
	}
}

func (sm *subscriptionManager) renew(ctx actor.Context) {
	for topic, s := range sm.topics {
		for _, g := range s.others.all {
			sm.confirm(ctx, &subscription{topic: topic}, s, g, time.Time{})
		}
		s.others.trim()
		if s.others.empty() && s.own.empty() {
			ctx.Poison(s.own.relay)
			delete(sm.topics, topic)
		}
	}
}

// withdraw tells the topics not to keep messages for this node. The node waits for those requests when it leaves.
func (sm *subscriptionManager) withdraw() {
	if isHosted(sm.c, kindName) {
		for topic, s := range sm.topics {
			nobody := subscriptions.NewRenewal(s.others.name, sm.versions.next(), nil)
			sm.c.RequestFuture(topicIdentity(topic), nobody, maxWithdrawal)
		}
	}
	clear(sm.topics)
	clear(sm.batchers)
}

// watch renews the subscriptions on every view change, since topics may have moved. Even
// a member that starts to leave moves its topics.
func (sm *subscriptionManager) watch(ctx actor.Context) {
	watching, stop := context.WithCancel(context.WithoutCancel(ctx))
	var ended sync.WaitGroup
	ended.Go(func() {
		for range sm.c.Views(watching) {
			ctx.Send(ctx.Self(), renew{})
		}
	})
	sm.unwatch = func() {
		stop()
		ended.Wait()
	}
}

// change applies a subscription change and responds once the topic has acknowledged it.
func (sm *subscriptionManager) change(ctx actor.Context, m *subscription) {
	s := sm.topics[m.topic]
	if s == nil {
		s = &subscribers{own: newLocalSubscribers(ctx, sm.c, m.topic), others: newGroups(sm.id, &sm.versions)}
		sm.topics[m.topic] = s
	}
	known := !s.own.empty()
	sm.follow(ctx, m)
	g := s.others.all[0]
	if m.to.own() {
		// the relay stays subscribed, so the topic is unaffected
		s.own.set(m.to.id, m.on)
		if !m.on && known && !s.own.empty() {
			respond(ctx, nil)
			return
		}
		g.version = sm.versions.next()
	} else {
		g = s.others.set(m.to, m.on)
	}
	sm.confirm(ctx, m, s, g, time.Now().Add(renewalInterval))
}

// confirm sends a group to the topic and responds to the caller that requested the change
// m. If the topic's host fails, it retries until the given time.
func (sm *subscriptionManager) confirm(ctx actor.Context, m *subscription, s *subscribers, g *group, until time.Time) {
	ctx.ReenterAfter(sm.sendGroup(m.topic, s, g), func(_ any, err error) {
		if err == nil {
			s.noteConfirmation()
		}
		switch {
		case errors.Is(err, actor.ErrUnknownOutcome) && time.Now().Before(until):
			sm.confirm(ctx, m, s, g, until) // the host failed; the update is idempotent, so retry it
			return
		// drop the subscriber, or it would make every later update of its group fail
		case m.on && errors.Is(err, remote.ErrTooLarge):
			s.others.set(m.to, false)
		case err == nil && errors.Is(m.lost, remote.ErrUnreachable):
			err = fmt.Errorf("pubsub: %v is not reachable from this node; subscribe it on its own node: %w", m.watch, m.lost)
		}
		respond(ctx, err)
	})
}

// noteConfirmation records that the topic has answered. If it may have forgotten the relay, and so has stopped counting
// what that misses, the gap counts as one miss.
func (s *subscribers) noteConfirmation() {
	if lapsed := !s.confirmed.IsZero() && time.Since(s.confirmed) > relayTTL; lapsed && !s.own.empty() {
		s.own.misses.note(actorsOnThisNode, 1, errCutOff)
	}
	s.confirmed = time.Now()
}

// follow watches a subscribing actor and records its topics.
func (sm *subscriptionManager) follow(ctx actor.Context, m *subscription) {
	topics := sm.follows[m.to]
	switch {
	case m.watch != nil:
		if topics == nil {
			topics = make(map[string]*subscription)
			sm.follows[m.to] = topics
			ctx.Watch(m.watch)
		}
		topics[m.topic] = m
	case !m.on:
		delete(topics, m.topic)
		if len(topics) == 0 {
			delete(sm.follows, m.to)
		}
	}
}

// respond sends the result of a change to the caller, if there is one.
func respond(ctx actor.Context, err error) {
	switch {
	case ctx.Sender() == nil:
	case err != nil:
		ctx.Respond(err)
	default:
		ctx.Respond(true)
	}
}

// sendGroup sends a topic the subscribers of one group.
func (sm *subscriptionManager) sendGroup(topic string, s *subscribers, g *group) *actor.Future {
	m := g.encode()
	if g == s.others.all[0] {
		m.Subscribers = append(m.Subscribers, s.own.subscribers()...)
	}
	return sm.c.RequestFuture(topicIdentity(topic), m, renewalInterval) // a renewal has no principal
}
