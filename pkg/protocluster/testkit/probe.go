package testkit

import (
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// A Probe is an actor that queues the messages it receives until the test reads them, and
// that can send messages on the test's behalf. It ignores its own lifecycle messages, but
// queues [*actor.Terminated] and [*actor.ReceiveTimeout].
//
// A Probe is safe for concurrent use, but [Expect], [FishFor] and [Probe.ExpectNothing]
// can fail the test and must be called from the test's goroutine.
type Probe struct {
	// Patience is the timeout of [Expect] and [FishFor]. Zero means one second. Set it
	// before using the probe.
	Patience time.Duration

	t       testing.TB // nil if created by NewTestProbe
	created time.Time

	mu      sync.Mutex
	changed *sync.Cond
	system  *actor.System // system and self are nil until the probe is spawned
	self    *actor.PID
	running bool             // the early actions have run
	early   []func()         // actions requested before the probe started
	queue   []actor.Envelope // unread messages
	last    actor.Envelope   // the message read most recently
	history []arrival        // recent messages, for failure reports
	earlier int              // number of older messages
}

// An arrival is a received message, as shown in a failure report.
type arrival struct {
	after    time.Duration
	envelope actor.Envelope
}

// A command is a message that the probe's actor executes.
type command func(actor.Context)

// NewProbe spawns a probe in system. An unmet expectation fails t and reports the
// messages that the probe did receive.
func NewProbe(t testing.TB, system *actor.System) *Probe {
	t.Helper()
	p := newProbe()
	p.t = t
	if system.Spawn(p.Props()) == nil {
		t.Fatal("testkit: cannot spawn a probe, because the actor system has been shut down")
	}
	return p
}

func newProbe() *Probe {
	p := &Probe{created: time.Now()}
	p.changed = sync.NewCond(&p.mu)
	return p
}

// Props returns the props for spawning the probe. Spawn it only once.
func (p *Probe) Props() *actor.Props {
	return actor.PropsFromProducer(func() actor.Actor { return p })
}

// Receive implements actor.Actor.
func (p *Probe) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		p.start(ctx)
	case command:
		m(ctx)
	default:
		p.record(ctx.Envelope())
	}
}

// start runs the actions that were requested before the probe started, in order.
func (p *Probe) start(ctx actor.Context) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.system, p.self = ctx.System(), ctx.Self()
	for len(p.early) > 0 {
		early := p.early
		p.early = nil
		p.mu.Unlock()
		for _, act := range early {
			act()
		}
		p.mu.Lock()
	}
	p.running = true
	p.changed.Broadcast()
}

func (p *Probe) record(e actor.Envelope) {
	switch e.Message.(type) {
	case *actor.Started, *actor.Stopping, *actor.Stopped, *actor.Restarting:
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.queue = append(p.queue, e)
	if len(p.history) == maxHistory {
		p.history = p.history[1:]
		p.earlier++
	}
	p.history = append(p.history, arrival{after: time.Since(p.created), envelope: e})
	p.changed.Broadcast()
}

// PID returns the probe's PID, waiting for the probe to start. It returns nil if the
// probe is not spawned within [Probe.Patience].
func (p *Probe) PID() *actor.PID {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wait(time.Now().Add(p.timeoutOr(0)), func() bool { return p.self != nil })
	return p.self
}

// Send sends a one-way message.
func (p *Probe) Send(to *actor.PID, message any) {
	p.act(func() { p.system.Send(to, message) })
}

// Request sends a message with the probe as its sender, so that the probe receives the
// reply.
func (p *Probe) Request(to *actor.PID, message any) {
	p.act(func() {
		// a rejected message becomes a dead letter
		_ = p.system.SendEnvelope(to, actor.Envelope{Message: message, Sender: p.self})
	})
}

// Respond replies to the message that the test read most recently.
func (p *Probe) Respond(message any) { p.Send(p.Sender(), message) }

// Forward sends the most recently read message to another actor, keeping its original
// sender.
func (p *Probe) Forward(to *actor.PID) {
	p.mu.Lock()
	e := p.last
	p.mu.Unlock()
	p.act(func() { _ = p.system.SendEnvelope(to, e) }) // a rejected message becomes a dead letter
}

// Sender returns the sender of the most recently read message, or nil if it has none.
func (p *Probe) Sender() *actor.PID {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last.Sender
}

// Watch makes the probe receive [*actor.Terminated] when the actor stops.
func (p *Probe) Watch(pid *actor.PID) {
	p.act(func() { p.system.Send(p.self, command(func(ctx actor.Context) { ctx.Watch(pid) })) })
}

// Unwatch undoes [Probe.Watch].
func (p *Probe) Unwatch(pid *actor.PID) {
	p.act(func() { p.system.Send(p.self, command(func(ctx actor.Context) { ctx.Unwatch(pid) })) })
}

// act calls f, or queues it if the probe has not started yet.
func (p *Probe) act(f func()) {
	p.mu.Lock()
	if !p.running {
		p.early = append(p.early, f)
		p.mu.Unlock()
		return
	}
	p.mu.Unlock()
	f()
}
