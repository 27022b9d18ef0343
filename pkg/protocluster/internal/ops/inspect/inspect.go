// Package inspect carries a node's measurements from the packages that take them (cluster
// and state) to the packages that report them (monitor and dashboard), without adding to
// the public API.
package inspect

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/histogram"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/poison"
)

// Embedded is embedded in cluster.Cluster so that [Of] can find the cluster's [Node].
type Embedded struct {
	node atomic.Pointer[Node] // a pointer keeps Cluster a comparable type
}

func (h *Embedded) inspected() *Node {
	if h.node.Load() == nil {
		h.node.CompareAndSwap(nil, new(Node))
	}
	return h.node.Load()
}

// Of returns the measurements of a *cluster.Cluster.
func Of(cluster interface{ inspected() *Node }) *Node { return cluster.inspected() }

// A Node holds the measurements of one node. It is safe for concurrent use.
type Node struct {
	Store         Health              // calls to the state stores
	Saves         histogram.Durations // time taken by saves, including their retries
	ReminderLag   Delays              // by which reminders are overdue
	OutboxFailing Delays              // for which outbox messages have been failing
	OutboxAge     Delays              // for which due, unparked outbox messages have waited
	Parked        Peak                // number of parked outbox messages
	Attempts      Attempts            // at the calls of limited methods

	// These are shared by the kinds with state.
	Sealed            atomic.Pointer[Sealed] // nil unless the provider has called cluster.Keep
	Crashes           poison.Watch
	LostNotifications Notifications // for a sweeper to repeat

	Gateways Gateways

	QueueWait Peak          // nanoseconds that messages have waited in the mailboxes of virtual actors
	Shed      atomic.Uint64 // messages that this node rejected because of overload
	// MissedPublications counts the publications that this node has not passed on, once for each subscriber.
	MissedPublications atomic.Uint64
	// Interrupted counts the posted and scheduled calls that moves have interrupted, including those of members that have left.
	Interrupted atomic.Uint64
	// DrainTime is the member's drain time in nanoseconds, and DrainBegan is when it began to leave, or nil.
	DrainTime  atomic.Int64
	DrainBegan atomic.Pointer[time.Time]
	// Hottest returns up to limit of the node's activations that have queued messages,
	// longest queue first. It is nil until the node has started.
	Hottest atomic.Pointer[func(ctx context.Context, limit int) []QueueDepth]
	// Uncache makes the next lookup of an identity ask its owner. It is nil until the node has started.
	Uncache atomic.Pointer[func(id Identity)]
	// AddressOf returns the address of an identity's host. Unlike Cluster.Locate, it uses the cache, and activates the
	// identity only if it is not cached. It is set when the cluster is created.
	AddressOf func(ctx context.Context, id Identity) (string, error)
	// Drainer is nil until the node has started.
	Drainer atomic.Pointer[Drainer]
	// Stalls is nil until the node has started.
	Stalls atomic.Pointer[Stalls]
	// Activations is nil until the node has started.
	Activations atomic.Pointer[Activations]
	// Clock implements [Node.Now]. It is nil if the member doesn't check its clock.
	Clock atomic.Pointer[func() time.Time]
	// AdmitStoreCall returns an error unless the member's stores and clock are known to be right. It is nil before Join.
	AdmitStoreCall atomic.Pointer[func(ctx context.Context) error]
	// ClockSkew returns how far the wall clock appears to be ahead to that check. Only tests set it, before Join.
	ClockSkew func() time.Duration

	mu        sync.Mutex
	databases map[string]Database
	pauses    map[string]Pauses       // by database
	work      map[string][]MethodWork // likewise
	derived   map[string]Derived      // likewise
	indexes   map[indexName]indexState
}

// Draining reports whether the member has begun to leave, and is still within its drain time.
func (n *Node) Draining() bool {
	began := n.DrainBegan.Load()
	return began != nil && time.Since(*began) <= time.Duration(n.DrainTime.Load())
}

// Now returns the time by which the member writes and judges stored times. That is time.Now, unless the other clocks have outvoted the
// member's. Compare the result only with stored times and other results of Now.
func (n *Node) Now() time.Time {
	if now := n.Clock.Load(); now != nil {
		return (*now)()
	}
	return time.Now()
}

// Adjust returns t by the clock of [Node.Now], if t comes from time.Now. It returns any other time, such as a date, unchanged.
func (n *Node) Adjust(t time.Time) time.Time {
	if !isMonotonic(t) {
		return t
	}
	ahead := time.Until(t)
	if now := n.Now(); !isMonotonic(now) {
		return now.Add(ahead)
	}
	return t
}

func isMonotonic(t time.Time) bool {
	return t != t.Round(0) // only != shows that there is a monotonic reading
}

// Scheduler is the key of a value in a kind's Props. The value is true if the kind delivers the
// reminders of a database.
type Scheduler struct{}

// QueueDepth describes the load on one activation.
type QueueDepth struct {
	Kind, Identity string
	Queued         int // messages in the mailbox
}

// A Reminder describes a stored reminder.
type Reminder struct {
	Actor string // kind/identity
	Name  string
	Due   time.Time
	Every time.Duration // zero unless the reminder repeats
	Wake  time.Time     // time of the next attempt

	Key    string // the stored name; that of a schedule contains its request, so it must not be logged
	Serial uint64
	Method string // of a schedule; set only by Database.Reminders
}

// AddDatabase makes db available to operators, replacing any database of the same name.
func (n *Node) AddDatabase(name string, db Database) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.databases == nil {
		n.databases = make(map[string]Database)
	}
	n.databases[name] = db
}

// Databases returns the node's databases, ordered by name.
func (n *Node) Databases() []Database {
	n.mu.Lock()
	defer n.mu.Unlock()
	var all []Database
	for _, name := range slices.Sorted(maps.Keys(n.databases)) {
		all = append(all, n.databases[name])
	}
	return all
}

// Sealed describes a node that uses sealed views, which all members number alike.
type Sealed struct {
	Serves func(kind string) bool // reports whether the node holds a lease or does not need one for the kind
}
