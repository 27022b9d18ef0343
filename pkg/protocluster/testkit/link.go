package testkit

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	defaultWindow = 256 << 10
	firstRetry    = 200 * time.Millisecond // TCP's minimum retransmission timeout
	maxRetries    = 8
	maxRetryDelay = 2 * time.Minute // TCP's maximum retransmission timeout
	firstSYNRetry = time.Second
	linearRetries = 5 // SYN retransmissions before the timeout starts to double, as in Linux 6.5
)

// A Route is one direction between two hosts.
type Route struct{ From, To string }

// Back returns the opposite direction of r.
func (r Route) Back() Route { return Route{From: r.To, To: r.From} }

// A Link describes the behavior of one [Route]. The zero Link delivers data instantly. As
// with TCP, a connection's data always arrives intact and in order, however bad the link
// is.
type Link struct {
	// Latency is the delay of each message. A message is the data of one Write.
	Latency time.Duration
	// Jitter is the maximum random delay added to each message.
	Jitter time.Duration
	// Loss is the probability, from 0 to 1, that a message is lost. A lost message is
	// retransmitted after 200 ms, and the delay doubles with each further loss, up to
	// eight times. Later messages wait for it.
	Loss float64
	// Rate is the bandwidth in bytes per second, shared by all connections. Zero means
	// unlimited.
	Rate int
	// Window is the number of unread bytes per connection at which Write blocks. Zero
	// means 256 KiB.
	Window int
	// Backoff makes blocked traffic wait for TCP's next retransmission after the route is
	// healed, so a dial can time out after the partition has ended, and new connections
	// can overtake old ones. A dial is retransmitted after 1, 2, 3, 4, 5, 7 and 11 seconds
	// and so on. Data is retransmitted after 200 ms, and the delay doubles up to two
	// minutes. By default, blocked traffic resumes immediately.
	Backoff bool
}

// delay returns a message's random delay. The result depends only on the key, which
// combines the seed and the connection, and on the message's number, so goroutine
// scheduling does not affect it.
func (l Link) delay(key, number uint64) time.Duration {
	d := l.Latency
	if l.Jitter <= 0 && l.Loss <= 0 {
		return d
	}
	rng := rand.New(rand.NewPCG(key, number))
	if l.Jitter > 0 {
		d += time.Duration(rng.Int64N(int64(l.Jitter) + 1))
	}
	for i := 0; i < maxRetries && rng.Float64() < l.Loss; i++ {
		d += firstRetry << i
	}
	return d
}

// A link is the runtime state of one direction between two machines.
type link struct {
	network  *Network
	from, to *machine
	shape    *Link     // nil means the network's default
	cut      bool      // traffic is blocked
	free     time.Time // when the last queued byte will have been sent, if Rate is set
	dials    int       // number of dials so far
	flows    []*flow   // flows of live connections, oldest first
}

func (l *link) policy() Link {
	switch {
	case l.shape != nil:
		return *l.shape
	case l.from == l.to: // loopback traffic is not shaped
		return Link{}
	default:
		return l.network.shape
	}
}

// open reports whether the link delivers data.
func (l *link) open() bool { return !l.cut && !l.to.down }

// key returns the random seed for one connection's flow.
func (l *link) key(connection int) uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%d %q %q %d", l.network.seed, l.from.name, l.to.name, connection)
	return h.Sum64()
}

// deliverDue delivers everything that is due now. Faults call it first, so that their effect
// does not depend on the order of timers that fire at the same instant.
func (l *link) deliverDue() {
	for _, f := range slices.Clone(l.flows) { // a delivery may remove a flow
		f.deliverDue()
	}
}

// hold suspends the segments in flight, as if they were lost and awaiting retransmission.
func (l *link) hold() {
	for _, f := range l.flows {
		f.hold()
	}
}

// release retransmits the segments that were held.
func (l *link) release() {
	if !l.open() {
		return
	}
	for _, f := range slices.Clone(l.flows) {
		f.release()
	}
}
