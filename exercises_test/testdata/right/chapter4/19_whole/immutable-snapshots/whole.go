// Package whole is a member of a virtual-actor cluster that is built on immutable snapshots.
//
// Every successful heartbeat publishes a snapshot: a hash ring for each kind in each recent epoch, and a
// lease that is counted from when the heartbeat was sent. The snapshot's context ends when the lease runs
// out, a newer snapshot replaces it, or the member crashes. Each activation is a goroutine that waits for
// a message, its idle timer or that context, and checks before every step that it may go on.
//
// A member hosts an identity only under a running lease, and only after the rings have given it that
// identity for a whole quarantine, with no epoch missed. By then, every lease from an earlier epoch has run
// out and its actors have stopped. A ring moves identities only to or from a member that joins or leaves,
// so the others are never interrupted.
//
// Inboxes are unbuffered. A message either is taken and answered or is still with its sender, so an
// activation that ends has no queue to pass on.
package whole

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

const (
	heartbeatInterval = time.Second
	retryInterval     = 200 * time.Millisecond
	leaseTerm         = 3 * time.Second
	// quarantine covers another member's lease, a step that began just before its end, Stop, and a margin.
	quarantine = leaseTerm + 2*MaxStep + 200*time.Millisecond
	// pointsPerMember is how often each member appears on a ring. More points make the shares more even.
	pointsPerMember = 128
)

// A Request is what one member sends to another. It holds bytes, because JSON alters strings that aren't UTF-8.
type Request struct {
	Kind, Name, Message []byte
}

// A Reply answers a [Request].
type Reply struct {
	Status status
	Body   []byte // the actor's reply, if Status is handled
}

// A status says what became of a message.
type status int

const (
	unknown  status = iota // it may have been handled, or may still be
	handled                // the actor has replied
	declined               // it will never be handled, so it can be sent again
)

// A Member is one process of the cluster. Its methods are called concurrently.
type Member struct {
	ctx   context.Context // done once the member has crashed
	env   Env
	self  string
	kinds map[string]Kind

	current atomic.Pointer[snapshot]
	ready   chan struct{} // closed once current is set

	mu     sync.Mutex
	active map[Identity]*activation
}

// An activation is the handle of the goroutine that runs an actor.
type activation struct {
	inbox chan delivery
	gone  chan struct{} // closed once the actor has stopped and the activation has left the map
}

// A delivery is a message and the channel for its reply.
type delivery struct {
	message string
	reply   chan Reply
}

// Start starts a member that hosts the given kinds, and returns without waiting for the network.
// When ctx is done, the member has crashed: its goroutines end, but it doesn't stop its actors.
func Start(ctx context.Context, env Env, kinds map[string]Kind) (*Member, error) {
	m := &Member{
		ctx:    ctx,
		env:    env,
		self:   env.Self(),
		kinds:  maps.Clone(kinds),
		ready:  make(chan struct{}),
		active: make(map[Identity]*activation),
	}
	go m.heartbeats()
	return m, nil
}

// Call delivers a message to the actor of id at most once, on whichever member, and returns its reply.
// It returns an error as soon as ctx is done, although the message may still be handled. It waits for this
// member's first view, and returns [ErrUnknownKind] if nobody hosts the kind in its latest one, however old.
func (m *Member) Call(ctx context.Context, id Identity, message string) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(m.ctx, cancel)()

	select {
	case <-m.ready:
	case <-ctx.Done():
	}
	request := Request{Kind: []byte(id.Kind), Name: []byte(id.Name), Message: []byte(message)}
	for ctx.Err() == nil {
		to, ok := m.current.Load().latest().owner(id)
		if !ok {
			return "", ErrUnknownKind
		}
		reply, err := m.send(ctx, to, request)
		switch {
		case err == nil && reply.Status == handled:
			return string(reply.Body), nil
		case err == nil && reply.Status == declined, errors.Is(err, ErrNotDelivered):
			sleep(ctx, retryInterval)
		case ctx.Err() != nil:
			return "", ctx.Err()
		case err != nil:
			return "", fmt.Errorf("whole: calling %v on %s: %w", id, to, err)
		default:
			return "", fmt.Errorf("whole: %s was interrupted while it served %v", to, id)
		}
	}
	return "", ctx.Err()
}

// send is like [Env.Send], but doesn't need the network to reach this member.
func (m *Member) send(ctx context.Context, to string, r Request) (Reply, error) {
	if to == m.self {
		return m.Serve(ctx, r), nil
	}
	return m.env.Send(ctx, to, r)
}

// Serve answers a call to [Env.Send]. Its ctx is done once the sender has stopped waiting or this member has crashed.
func (m *Member) Serve(ctx context.Context, r Request) Reply {
	id := Identity{Kind: string(r.Kind), Name: string(r.Name)}
	// The buffer lets the actor go on if this sender gives up.
	d := delivery{message: string(r.Message), reply: make(chan Reply, 1)}
	for ctx.Err() == nil && m.grants(m.current.Load(), id) {
		a := m.activate(id)
		select {
		case a.inbox <- d:
			select {
			case reply := <-d.reply:
				return reply
			case <-ctx.Done():
				return Reply{Status: unknown}
			}
		case <-a.gone:
		case <-ctx.Done():
		}
	}
	return Reply{Status: declined}
}

// activate returns the activation of id, and starts one if there is none.
func (m *Member) activate(id Identity) *activation {
	m.mu.Lock()
	defer m.mu.Unlock()
	a := m.active[id]
	if a == nil {
		a = &activation{inbox: make(chan delivery), gone: make(chan struct{})}
		m.active[id] = a
		go m.run(id, a)
	}
	return a
}

// retire makes way for the next activation of id.
func (m *Member) retire(id Identity, a *activation) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.active, id)
	close(a.gone)
}

// run is the whole life of an activation.
func (m *Member) run(id Identity, a *activation) {
	defer m.retire(id, a)
	if !m.grants(m.current.Load(), id) {
		return
	}
	actor := m.kinds[id.Kind](id)
	m.receive(id, actor, a.inbox)
	if m.ctx.Err() == nil {
		actor.Stop()
	}
}

// receive passes messages to an actor until it is idle or may no longer run here.
func (m *Member) receive(id Identity, actor Actor, inbox <-chan delivery) {
	idle := time.NewTimer(Idle)
	defer idle.Stop()
	for {
		s := m.current.Load()
		if !m.grants(s, id) {
			return
		}
		select {
		case d := <-inbox:
			if !m.grants(m.current.Load(), id) {
				d.reply <- Reply{Status: declined}
				return
			}
			d.reply <- Reply{Status: handled, Body: []byte(actor.Receive(d.message))}
			idle.Reset(Idle)
		case <-idle.C:
			return
		case <-s.ctx.Done():
		}
	}
}

// grants reports whether s, which may be nil, lets this member host id now.
func (m *Member) grants(s *snapshot, id Identity) bool {
	now := time.Now()
	if s == nil || m.ctx.Err() != nil || !now.Before(s.expires) {
		return false
	}
	for _, l := range slices.Backward(s.layouts) {
		if to, ok := l.owner(id); !ok || to != m.self {
			return false
		}
		if now.Sub(l.seen) >= quarantine {
			return true
		}
	}
	return false
}

// heartbeats publishes a snapshot for each answer from the registry, until the member crashes.
func (m *Member) heartbeats() {
	for m.ctx.Err() == nil {
		sent := time.Now()
		if view, err := m.env.Heartbeat(slices.Sorted(maps.Keys(m.kinds))); err == nil {
			m.publish(view, sent.Add(leaseTerm))
		}
		sleep(m.ctx, heartbeatInterval-time.Since(sent))
	}
}

// publish replaces the current snapshot, and wakes the activations that wait on the old one.
func (m *Member) publish(view View, expires time.Time) {
	old := m.current.Load()
	s := &snapshot{layouts: old.extend(view), expires: expires}
	s.ctx, s.cancel = context.WithDeadline(m.ctx, expires)
	m.current.Store(s)
	if old == nil {
		close(m.ready)
	} else {
		old.cancel()
	}
}

// A snapshot is all that a member knows after a heartbeat. It never changes.
type snapshot struct {
	layouts []layout // consecutive epochs, oldest first, and at least one
	expires time.Time
	ctx     context.Context
	cancel  context.CancelFunc
}

func (s *snapshot) latest() layout { return s.layouts[len(s.layouts)-1] }

// extend returns the layouts for the snapshot that follows s, which may be nil.
func (s *snapshot) extend(view View) []layout {
	switch {
	case s != nil && view.Epoch == s.latest().epoch:
		return s.layouts
	case s != nil && view.Epoch == s.latest().epoch+1:
		kept := s.layouts
		for len(kept) > 1 && time.Since(kept[1].seen) >= quarantine {
			kept = kept[1:]
		}
		return append(slices.Clone(kept), newLayout(view))
	default: // Nothing is known about the epoch before this one.
		return []layout{newLayout(view)}
	}
}

// A layout places every identity during one epoch.
type layout struct {
	epoch int
	seen  time.Time          // when this member first saw the epoch
	rings map[string][]point // by kind, sorted by position
}

// A point is one appearance of a member on a ring.
type point struct {
	position uint64
	address  string
}

func newLayout(view View) layout {
	rings := make(map[string][]point)
	for address, kinds := range view.Members {
		for i := range pointsPerMember {
			p := point{hash(address + "#" + strconv.Itoa(i)), address}
			for _, kind := range kinds {
				rings[kind] = append(rings[kind], p)
			}
		}
	}
	for _, ring := range rings {
		slices.SortFunc(ring, func(a, b point) int {
			return cmp.Or(cmp.Compare(a.position, b.position), cmp.Compare(a.address, b.address))
		})
	}
	return layout{epoch: view.Epoch, seen: time.Now(), rings: rings}
}

// owner returns the first member at or after id on the ring of its kind.
func (l layout) owner(id Identity) (address string, ok bool) {
	ring := l.rings[id.Kind]
	if len(ring) == 0 {
		return "", false
	}
	i, _ := slices.BinarySearchFunc(ring, hash(id.String()), func(p point, position uint64) int {
		return cmp.Compare(p.position, position)
	})
	return ring[i%len(ring)].address, true
}

func hash(s string) uint64 {
	sum := sha256.Sum256([]byte(s))
	return binary.BigEndian.Uint64(sum[:])
}

// sleep waits until d has passed or ctx is done.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
