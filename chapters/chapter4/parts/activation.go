package parts

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const (
	sweepInterval = 250 * time.Millisecond
	// checkInterval is how often an actor without messages checks that it may stay. It is less than a step, as takeoverWait assumes.
	checkInterval = MaxStep / 2
)

var errStopped = errors.New("the actor of that PID has stopped")

// An activation is one running actor, with its mailbox.
type activation struct {
	id      cluster.Identity
	pid     *actor.PID
	actor   Actor
	arrived chan struct{} // has a value if the mailbox may have grown

	mu      sync.Mutex // also held during Deliver and Ended, so that Eviction sees the same order as the mailbox
	mailbox []*envelope
	ended   bool
}

// An envelope is a message whose caller is waiting, or a poison pill.
type envelope struct {
	message string
	reply   chan Reply // has room for one reply
	isPill  bool
}

// activate starts a new actor for id whenever Wiring lets it. Only Lookup keeps an identity from having two on one member.
func (m *Member) activate(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	kind, found := m.kinds.Lookup(id.Kind)
	start := m.starters[kind.Props]
	if !found || start == nil {
		return nil, fmt.Errorf("the table of kinds has no props for %s", id.Kind)
	}
	m.config.trace(id, "kinds.Lookup", "knows how to start a %s", id.Kind)
	return m.wiring.Start(id, func() (*actor.PID, error) { return m.spawn(ctx, id, start) })
}

// spawn starts an actor, and the goroutine that runs it.
func (m *Member) spawn(ctx context.Context, id cluster.Identity, start Kind) (*actor.PID, error) {
	a := &activation{id: id, pid: actor.NewPID(m.env.Self(), rand.Text()), arrived: make(chan struct{}, 1)}
	a.actor = start(Identity{Kind: id.Kind, Name: id.Identity})
	if err := ctx.Err(); err != nil { // Lookup has abandoned the start
		a.actor.Stop()
		return nil, err
	}

	m.mu.Lock()
	m.running[a.pid.ID] = a
	m.mu.Unlock()
	_ = m.passivator.Started(id) // to stop a second actor here would hide Lookup's mistake
	m.config.trace(id, "eviction.Started", "notes the actor, which has just started")

	go m.run(a)
	return a.pid, nil
}

// deliver passes a message to the actor with the given PID, and waits for the reply.
func (m *Member) deliver(pid, message string) Reply {
	e := &envelope{message: message, reply: make(chan Reply, 1)}
	m.post(pid, e)

	select {
	case reply := <-e.reply:
		return reply
	case <-m.ctx.Done():
		return Reply{} // a member that has crashed sends no reply
	}
}

// post queues e for the actor with the given PID, unless Eviction holds it for the next activation.
func (m *Member) post(pid string, e *envelope) {
	m.mu.Lock()
	a := m.running[pid]
	m.mu.Unlock()
	if a == nil {
		e.reply <- refuse(errStopped)
		return
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	if a.ended {
		e.reply <- refuse(errStopped)
		return
	}
	if held := m.passivator.Deliver(a.id, e); !held {
		m.config.trace(a.id, "eviction.Deliver", "lets the message into the mailbox")
		a.push(e)
	}
}

// poison is the stop function of Eviction. It queues a poison pill for id's actor.
func (m *Member) poison(id cluster.Identity) {
	var found []*activation
	m.mu.Lock()
	for _, a := range m.running {
		if a.id == id {
			found = append(found, a)
		}
	}
	m.mu.Unlock()

	for _, a := range found {
		a.mu.Lock()
		a.push(&envelope{isPill: true})
		a.mu.Unlock()
	}
}

// run is the life of an actor. It ends when the actor is evicted, or may no longer run on this member.
func (m *Member) run(a *activation) {
	for m.ctx.Err() == nil {
		switch e := a.pop(); {
		case e == nil:
			if err := m.wiring.Check(a.id); err != nil {
				m.expel(a, err)
				return
			}
			select {
			case <-a.arrived:
			case <-time.After(checkInterval):
			case <-m.ctx.Done():
			}
		case e.isPill:
			m.end(a) // a message behind the pill is lost, which is why Eviction must hold it instead
			return
		default:
			if err := m.handle(a, e); err != nil {
				m.expel(a, err, e)
				return
			}
		}
	}
}

// handle lets the actor handle a message and sends its reply, unless Wiring returns an error.
func (m *Member) handle(a *activation, e *envelope) error {
	m.config.trace(a.id, "wiring.Receive", "asks Placement and the gate again")
	reply, err := m.wiring.Receive(a.id, func() string { return a.actor.Receive(e.message) })
	if err != nil {
		return err
	}

	m.passivator.Handled(a.id, e)
	m.config.trace(a.id, "eviction.Handled", "starts its idle time, because the actor has replied")
	e.reply <- Reply{Message: reply}
	return nil
}

// expel ends an actor that may no longer run on this member. It refuses the messages in the mailbox, and any that
// were taken from it, so that their callers find the next host.
func (m *Member) expel(a *activation, reason error, taken ...*envelope) {
	for _, e := range append(taken, m.end(a)...) {
		if !e.isPill {
			e.reply <- refuse(reason)
		}
	}
}

// end stops the actor, and tells Eviction and Lookup. It returns what is left in the mailbox.
func (m *Member) end(a *activation) (unseen []*envelope) {
	a.actor.Stop()

	a.mu.Lock()
	a.ended = true
	unseen = a.mailbox
	held := m.passivator.Ended(a.id)
	a.mu.Unlock()

	m.mu.Lock()
	delete(m.running, a.pid.ID)
	m.mu.Unlock()
	m.locator.Ended(a.id, a.pid)

	m.handOver(a.id, held)
	return unseen
}

// handOver passes the messages that Eviction has held to the next activation of id, which the first of them starts.
func (m *Member) handOver(id cluster.Identity, held []any) {
	for _, message := range held {
		e := message.(*envelope)
		if next, err := m.locator.Serve(m.ctx, id); err != nil {
			e.reply <- refuse(err)
		} else {
			m.post(next.ID, e)
		}
	}
}

// push adds e to the mailbox. The caller holds a.mu.
func (a *activation) push(e *envelope) {
	a.mailbox = append(a.mailbox, e)
	select {
	case a.arrived <- struct{}{}:
	default:
	}
}

// pop removes and returns the oldest envelope in the mailbox, or nil.
func (a *activation) pop() *envelope {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.mailbox) == 0 {
		return nil
	}
	e := a.mailbox[0]
	a.mailbox = a.mailbox[1:]
	return e
}
