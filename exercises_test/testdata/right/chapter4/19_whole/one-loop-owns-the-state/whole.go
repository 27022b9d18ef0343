// Package whole is a member of a virtual-actor cluster in which one goroutine owns all the state.
//
// That goroutine, the loop, runs short functions that other goroutines post to it, and never waits for
// anything else. Each step of an actor (its start, one message, or its Stop) runs in a goroutine of its
// own and posts its result back, so an idle actor has no goroutine. A periodic sweep stops the actors
// that are idle or no longer belong here.
//
// Rendezvous hashing gives each identity one owner in each view. A member may host an identity while
//
//   - its lease runs, which is counted from when it sent its last successful heartbeat, and
//   - it has been the owner in every epoch, with none missed, for the whole of the last handover.
//
// Any other owner got its view before the first of those epochs began, so its lease has run out and
// its actor has stopped. An identity whose owner doesn't change is never interrupted.
package whole

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"time"
)

const (
	beatEvery  = 500 * time.Millisecond
	sweepEvery = 250 * time.Millisecond
	retryEvery = 100 * time.Millisecond
	lease      = 2 * time.Second
	// handover covers the old owner's lease, the sweep that notices its end, one last step, and Stop.
	handover = lease + sweepEvery + 2*MaxStep
)

var errInterrupted = errors.New("whole: interrupted, so the message may have been handled")

// A Request is what one member sends to another. It holds bytes, because JSON alters strings that aren't UTF-8.
type Request struct {
	Kind, Name, Message []byte
}

// A Reply answers a [Request]. If neither flag is set, the outcome is unknown.
type Reply struct {
	Handled bool // Text is the actor's reply
	Refused bool // the message wasn't handled and never will be, so it can be sent again
	Text    []byte
}

// A Member is one process of the cluster. Its methods are called concurrently.
type Member struct {
	ctx    context.Context // done once the member has crashed
	env    Env
	self   string
	kinds  map[string]Kind
	events chan func()

	// Only the loop uses these fields.
	history  []sighting // consecutive epochs, oldest first
	leaseEnd time.Time
	cells    map[Identity]*cell
}

// A sighting is a view and the time when this member first saw its epoch.
type sighting struct {
	view View
	at   time.Time
}

// A cell holds an identity's actor and waiting messages. It stays until the actor's Stop has returned.
type cell struct {
	actor Actor // nil before the start and after Stop
	busy  bool  // a step is running
	used  time.Time
	queue []job
}

// A job is a message and the means to answer it.
type job struct {
	ctx     context.Context
	message string
	reply   chan Reply // has room for the one reply
}

// Start starts a member that hosts the given kinds, and returns without waiting for the network.
// When ctx is done, the member has crashed: its goroutines end, but it doesn't stop its actors.
func Start(ctx context.Context, env Env, kinds map[string]Kind) (*Member, error) {
	m := &Member{
		ctx:    ctx,
		env:    env,
		self:   env.Self(),
		kinds:  maps.Clone(kinds),
		events: make(chan func()),
		cells:  make(map[Identity]*cell),
	}
	go m.loop()
	go m.beat()
	return m, nil
}

// Call delivers a message to the actor of id at most once, on whichever member, and returns its reply.
// It returns an error as soon as ctx is done, although the message may still be handled. It waits for this
// member's first view, and returns [ErrUnknownKind] if nobody hosts the kind in its latest one, however old.
func (m *Member) Call(ctx context.Context, id Identity, message string) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(m.ctx, cancel)()

	request := Request{Kind: []byte(id.Kind), Name: []byte(id.Name), Message: []byte(message)}
	for ctx.Err() == nil {
		reply, err := m.attempt(ctx, id, request)
		switch {
		case reply.Handled:
			return string(reply.Text), nil
		case ctx.Err() != nil:
			return "", ctx.Err()
		case err != nil:
			return "", err
		case !reply.Refused:
			return "", errInterrupted
		}
		select {
		case <-time.After(retryEvery):
		case <-ctx.Done():
		}
	}
	return "", ctx.Err()
}

// attempt offers a request to the owner of id. It reports a refusal whenever another attempt is safe.
func (m *Member) attempt(ctx context.Context, id Identity, r Request) (Reply, error) {
	view, ok := m.latest()
	if !ok {
		return Reply{Refused: true}, nil
	}
	to, ok := owner(view, id)
	if !ok {
		return Reply{}, ErrUnknownKind
	}
	if to == m.self {
		return m.Serve(ctx, r), nil
	}
	reply, err := m.env.Send(ctx, to, r)
	if errors.Is(err, ErrNotDelivered) {
		return Reply{Refused: true}, nil
	}
	if err != nil {
		return Reply{}, fmt.Errorf("whole: calling %v on %s: %w", id, to, err)
	}
	return reply, nil
}

// Serve answers a call to [Env.Send]. Its ctx is done once the sender has stopped waiting or this member has crashed.
func (m *Member) Serve(ctx context.Context, r Request) Reply {
	id := Identity{Kind: string(r.Kind), Name: string(r.Name)}
	j := job{ctx: ctx, message: string(r.Message), reply: make(chan Reply, 1)}
	if !m.post(func() { m.enqueue(id, j) }) {
		return Reply{Refused: true}
	}
	select {
	case reply := <-j.reply:
		return reply
	case <-ctx.Done():
		return Reply{}
	}
}

// post hands f to the loop, and reports whether the loop will run it.
func (m *Member) post(f func()) bool {
	select {
	case m.events <- f:
		return true
	case <-m.ctx.Done():
		return false
	}
}

// latest asks the loop for the latest view, if there is one.
func (m *Member) latest() (View, bool) {
	answer := make(chan View, 1)
	posted := m.post(func() {
		if n := len(m.history); n > 0 {
			answer <- m.history[n-1].view
		}
		close(answer)
	})
	if !posted {
		return View{}, false
	}
	view, ok := <-answer
	return view, ok
}

// beat sends one heartbeat at a time, so views reach the loop in order.
func (m *Member) beat() {
	ticker := time.NewTicker(beatEvery)
	defer ticker.Stop()
	for m.ctx.Err() == nil {
		sent := time.Now()
		if view, err := m.env.Heartbeat(slices.Sorted(maps.Keys(m.kinds))); err == nil {
			m.post(func() { m.observe(view, sent) })
		}
		select {
		case <-ticker.C:
		case <-m.ctx.Done():
		}
	}
}

// loop runs events and sweeps until the member crashes. The methods below run only inside it.
func (m *Member) loop() {
	sweep := time.NewTicker(sweepEvery)
	defer sweep.Stop()
	for {
		select {
		case f := <-m.events:
			f()
		case <-sweep.C:
			for id, c := range m.cells {
				m.advance(id, c)
			}
		case <-m.ctx.Done():
			return
		}
	}
}

// observe records the answer to a heartbeat that was sent at the given time.
func (m *Member) observe(view View, sent time.Time) {
	m.leaseEnd = sent.Add(lease)
	if n := len(m.history); n > 0 {
		last := m.history[n-1].view.Epoch
		if view.Epoch == last {
			return
		}
		if view.Epoch != last+1 {
			m.history = nil // anyone may have owned anything in the missed epochs
		}
	}
	m.history = append(m.history, sighting{view, time.Now()})
	for len(m.history) > 1 && time.Since(m.history[1].at) >= handover {
		m.history = m.history[1:]
	}
}

// mayHost reports whether the actor of id may begin a step other than Stop on this member now.
func (m *Member) mayHost(id Identity) bool {
	if !time.Now().Before(m.leaseEnd) {
		return false
	}
	for _, s := range slices.Backward(m.history) {
		if to, ok := owner(s.view, id); !ok || to != m.self {
			return false
		}
		if time.Since(s.at) >= handover {
			return true
		}
	}
	return false
}

// enqueue adds a job to the cell of id.
func (m *Member) enqueue(id Identity, j job) {
	c := m.cells[id]
	if c == nil {
		c = new(cell)
		m.cells[id] = c
	}
	c.queue = append(c.queue, j)
	m.advance(id, c)
}

// advance begins the next step of a cell, unless one is running or there is nothing to do.
func (m *Member) advance(id Identity, c *cell) {
	if c.busy || m.ctx.Err() != nil {
		return
	}
	allowed := m.mayHost(id)
	for len(c.queue) > 0 && (!allowed || c.queue[0].ctx.Err() != nil) {
		c.queue[0].reply <- Reply{Refused: true}
		c.queue = c.queue[1:]
	}

	actor := c.actor
	switch {
	case actor != nil && (!allowed || time.Since(c.used) >= Idle):
		m.step(id, c, func() Actor {
			actor.Stop()
			return nil
		})
	case actor != nil && len(c.queue) > 0:
		j := c.queue[0]
		c.queue = c.queue[1:]
		m.step(id, c, func() Actor {
			j.reply <- Reply{Handled: true, Text: []byte(actor.Receive(j.message))}
			return actor
		})
	case len(c.queue) > 0:
		m.step(id, c, func() Actor { return m.kinds[id.Kind](id) })
	case actor == nil:
		delete(m.cells, id)
	}
}

// step runs work outside the loop. The result of work is the cell's actor from then on.
func (m *Member) step(id Identity, c *cell, work func() Actor) {
	c.busy = true
	go func() {
		actor := work()
		m.post(func() {
			c.actor, c.busy, c.used = actor, false, time.Now()
			m.advance(id, c)
		})
	}()
}

// owner returns the member with the highest score for id, among those that host its kind.
func owner(view View, id Identity) (address string, ok bool) {
	var best uint64
	for candidate, kinds := range view.Members {
		if !slices.Contains(kinds, id.Kind) {
			continue
		}
		if s := score(candidate, id); !ok || s > best || s == best && candidate < address {
			address, best, ok = candidate, s, true
		}
	}
	return address, ok
}

// score hashes an address with an identity. FNV alone spreads similar names badly, so its result is mixed.
func score(address string, id Identity) uint64 {
	h := fnv.New64a()
	h.Write([]byte(address + "\x00" + id.String()))
	x := h.Sum64()
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
