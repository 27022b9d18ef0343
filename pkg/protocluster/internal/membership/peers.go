package membership

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/protocluster/workshop/pkg/protocluster/internal/dialing"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/seatpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

const (
	stallRenewals = 2.5              // stall timeout of a connection, in renewal intervals
	maxQueue      = 128              // maximum messages queued per peer
	addressTTL    = 10 * time.Minute // how long an address seen in the store remains a valid destination
)

// peers routes messages to other nodes. It has a peer for each address that this node
// sends to or that has opened a stream. A message uses the peer's incoming stream if that
// is healthy, and otherwise an outgoing connection made on demand. Only addresses seen in
// the store are dialed or sent to; a node's own claim is never enough. No method blocks,
// except finish.
type peers struct {
	listener     listener
	config       *Config
	service      *Service
	address      string // this node's address
	self         string // the ID of this node's first incarnation
	dial         func(address string) (*grpc.ClientConn, error)
	attempts     dialing.Attempts // holds the connections from dial that are slow to be established
	explain      func(err error) string
	renew        time.Duration // the lease renewal interval
	stallTimeout time.Duration // how long a connection may make no progress
	messageTTL   time.Duration // maximum age of a queued message
	log          *slog.Logger
	work         sync.WaitGroup           // counts running peers
	ending       chan struct{}            // closed when no more messages will be queued
	aside        atomic.Bool              // ignore Pings, so that this node is not admitted
	withholding  atomic.Bool              // send no renewals, so that this node is removed
	obstacle     atomic.Pointer[obstacle] // why this node is not being admitted, if known

	mu        sync.Mutex
	run       func(*peer) // starts a peer's goroutine
	ended     bool
	parting   bool                 // new messages must be delivered before finish returns
	open      map[string]*peer     // keyed by address
	conflicts map[string]time.Time // other IDs that advertise this node's address, and when first seen; zero once logged or dismissed
	known     map[string]time.Time // when each address was last seen in the store
	dropped   uint64
}

// obstacle describes why this node cannot communicate with an address.
type obstacle struct{ address, why string }

// reached clears the obstacle for address.
func (l *peers) reached(address string) {
	if o := l.obstacle.Load(); o != nil && o.address == address {
		l.obstacle.CompareAndSwap(o, nil)
	}
}

// queuedMessage is a queued message.
type queuedMessage struct {
	from, to string // member IDs
	frame    *seatpb.Frame
	at       time.Time // when it was queued
	dial     bool      // it must use an outgoing connection
}

// newPeers returns the peers of a Membership. Nothing is sent until begin is called.
func newPeers(c *Config, l listener) *peers {
	return &peers{
		listener: l, config: c, service: c.Service, address: c.Self.Address, self: c.Self.ID,
		dial: c.Dial, explain: c.Explain, log: c.Logger,
		renew: c.Params.Renew, stallTimeout: time.Duration(stallRenewals * float64(c.Params.Renew)), messageTTL: c.Params.Lease,
		ending: make(chan struct{}), open: make(map[string]*peer), known: make(map[string]time.Time), conflicts: make(map[string]time.Time),
	}
}

// begin allows peers to run until ctx is done or finish is called.
func (l *peers) begin(ctx context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.run = func(n *peer) { l.work.Go(func() { n.run(ctx) }) }
}

// know records the addresses of members seen in the store.
func (l *peers) know(members ...sealedview.Member) {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range members {
		l.known[members[i].Address] = now
	}
	for address, named := range l.known {
		if now.Sub(named) > addressTTL {
			delete(l.known, address)
		}
	}
}

// send queues a message, dropping the oldest one if the queue is full. If dial is true,
// the message uses an outgoing connection, to prove that this node can dial the
// recipient.
func (l *peers) send(from string, to *sealedview.Member, frame *seatpb.Frame, dial bool) {
	now := time.Now()
	if to.Address == l.address {
		l.addressConflict(to, now)
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.known[to.Address]; !known || l.ended {
		l.dropped++
		return
	}
	n := l.to(to.Address)
	if len(n.queue) >= maxQueue {
		n.queue = slices.Delete(n.queue, 0, 1)
		l.dropped++
	}
	dial = dial || dials(frame) || l.parting
	n.queue = append(n.queue, queuedMessage{from: from, to: to.ID, frame: frame, at: now, dial: dial})
	if !dial && n.useReverseStream(now) {
		n.reverse.wake(now)
	} else {
		l.dialed(n)
	}
}

// conflictGrace is how long a previous process at this address is expected to remain in the
// view after a restart. An address conflict is logged only if it lasts longer.
const conflictGrace = 4 * time.Second

// addressConflict records that another node advertises this node's address, so that messages to
// it would loop back.
func (l *peers) addressConflict(to *sealedview.Member, now time.Time) {
	if to.ID == l.self || strings.HasPrefix(to.ID, l.self+".") {
		return // an earlier incarnation of this node
	}
	why := fmt.Sprintf("membership: node %s advertises %s, which is this node's own address; if it is on another "+
		"machine, give each node an address that the other can dial", to.ID, l.address)
	l.obstacle.Store(&obstacle{l.address, why})
	l.mu.Lock()
	l.dropped++
	since, known := l.conflicts[to.ID]
	if !known {
		since = now
	}
	tell := !since.IsZero() && now.Sub(since) >= conflictGrace
	if tell {
		since = time.Time{}
	}
	l.conflicts[to.ID] = since
	l.mu.Unlock()
	if tell {
		l.log.Warn("membership: another node advertises this node's address; unless it is a previous process on this "+
			"machine, give each node an address that the other can dial", "peer", l.address, "id", to.ID)
	}
}

// dismissConflicts suppresses the warnings about the known address conflicts. It is called
// when a member has reached this joining node, which shows that the address leads here, and
// that the other nodes that advertise it are previous processes.
func (l *peers) dismissConflicts() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id := range l.conflicts {
		l.conflicts[id] = time.Time{}
	}
}

// to returns the peer for address, creating it if necessary. l.mu must be held.
func (l *peers) to(address string) *peer {
	n := l.open[address]
	if n == nil {
		n = &peer{peers: l, address: address, wake: make(chan struct{}, 1)}
		l.open[address] = n
	}
	return n
}

// dialed makes n send its queue over an outgoing connection. l.mu must be held.
func (l *peers) dialed(n *peer) {
	if !n.runs {
		n.runs = true
		l.run(n)
	}
	notify(n.wake)
}

// waits reports whether n has unexpired messages queued.
func (l *peers) waits(n *peer) bool {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.age(n, now)
	return len(n.queue) > 0
}

// age drops n's expired messages. l.mu must be held.
func (l *peers) age(n *peer, now time.Time) {
	old := 0
	for old < len(n.queue) && now.Sub(n.queue[old].at) > l.messageTTL {
		old++
	}
	n.queue = slices.Delete(n.queue, 0, old)
	l.dropped += uint64(old)
}

// take dequeues the first message for n that fits, or returns nil. lastSender is the last
// sender on the stream. If the sender has changed, take returns a Hello first. l.mu must
// be held.
func (l *peers) take(n *peer, now time.Time, lastSender *string, fits func(*queuedMessage) bool) *seatpb.Frame {
	l.age(n, now)
	for i := range n.queue {
		p := &n.queue[i]
		if !fits(p) {
			continue
		}
		if p.from != *lastSender {
			*lastSender = p.from
			hello := &seatpb.Hello{Version: version, Cluster: l.config.Name, Member: p.from, Address: l.address}
			return &seatpb.Frame{Content: &seatpb.Frame_Hello{Hello: hello}}
		}
		f := &seatpb.Frame{To: p.to, Content: p.frame.Content} // a copy, since p.frame may be shared with other peers
		n.queue = slices.Delete(n.queue, i, i+1)
		return f
	}
	return nil
}

// retire marks n as stopped and returns true, unless n has messages queued.
func (l *peers) retire(n *peer) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(n.queue) > 0 {
		return false
	}
	n.runs = false
	if n.reverse == nil {
		delete(l.open, n.address)
	}
	return true
}

// part sends all later messages over outgoing connections, so that finish can wait for
// their delivery. Delivery over an incoming stream cannot be confirmed.
func (l *peers) part() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.parting = true
}

// finish flushes the queues on a best-effort basis and waits for all peers to stop.
func (l *peers) finish() {
	l.mu.Lock()
	for _, n := range l.open {
		if len(n.queue) > 0 {
			l.dialed(n)
		}
	}
	l.ended = true
	l.mu.Unlock()
	close(l.ending)
	l.work.Wait()
	l.attempts.Close()
}

// report fills in the connection statistics.
func (l *peers) report(s *Stats) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s.Connections, s.Dropped = len(l.open), l.dropped
}

func notify(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
