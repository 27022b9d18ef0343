package memory

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// This file holds the posted messages, in each of the orders in which a query needs them. driver.EffectStore defines when one is
// deliverable or blocked. A message is parked if its Wake is zero.

// A message is a stored message, together with its hold.
type message struct {
	driver.Message

	position int64 // it starts at 1, and increases in the order in which the messages were saved
	hold     *hold // nil if it has never had one
}

func (m *message) isParked() bool { return m.Wake.IsZero() }

// waits reports whether m is parked, or has a Wake after now.
func (m *message) waits(now time.Time) bool { return m.isParked() || m.Wake.After(now) }

func (m *message) scanKey() scan.Key { return scan.Key{Wake: m.Wake, To: m.To, From: m.From} }

// clone returns a copy of m that shares no memory with the store.
func (m *message) clone() driver.Message {
	c := m.Message
	c.Payload.Data = bytes.Clone(c.Payload.Data)
	return c
}

// withoutData returns m without its payload's data.
func (m *message) withoutData() driver.Message {
	c := m.Message
	c.Payload.Data = nil
	return c
}

// A channel is a sender and a receiver. Their undelayed messages are delivered in order.
type channel struct{ from, to cluster.Identity }

func (m *message) channel() channel { return channel{from: m.From, to: m.To} }

// An outbox contains the messages. Each set orders those that it considers equal by position. Only update may change a stored message.
type outbox struct {
	lastPosition int64

	byID       sortedSet[*message]
	byReceiver sortedSet[*message]
	byScanKey  sortedSet[*message] // the parked messages come first, by position alone
	undelayed  sortedSet[*message] // by receiver and sender
	timed      sortedSet[*message] // those that are delayed or postponed, but not parked, by receiver and Wake
	queued     sortedSet[*message] // those with a current hold that is queued, by kind, method, time of queueing and ID
}

func newOutbox() outbox {
	orderedBy := func(compare func(a, b *message) int) sortedSet[*message] {
		return sortedSet[*message]{compare: func(a, b *message) int { return cmp.Or(compare(a, b), byPosition(a, b)) }}
	}
	return outbox{
		byID:       orderedBy(func(a, b *message) int { return cmp.Compare(a.ID, b.ID) }),
		byReceiver: orderedBy(func(a, b *message) int { return compareIdentities(a.To, b.To) }),
		byScanKey: orderedBy(func(a, b *message) int {
			if a.isParked() && b.isParked() {
				return 0
			}
			return a.scanKey().Compare(b.scanKey())
		}),
		undelayed: orderedBy(func(a, b *message) int {
			return cmp.Or(compareIdentities(a.To, b.To), compareIdentities(a.From, b.From))
		}),
		timed: orderedBy(func(a, b *message) int { return cmp.Or(compareIdentities(a.To, b.To), a.Wake.Compare(b.Wake)) }),
		queued: orderedBy(func(a, b *message) int {
			return cmp.Or(cmp.Compare(a.To.Kind, b.To.Kind), cmp.Compare(a.Method, b.Method), a.hold.queued.Compare(b.hold.queued),
				cmp.Compare(a.ID, b.ID))
		}),
	}
}

func byPosition(a, b *message) int { return cmp.Compare(a.position, b.position) }

// setsOf yields the sets to which m belongs.
func (o *outbox) setsOf(m *message) iter.Seq[*sortedSet[*message]] {
	sets := append(make([]*sortedSet[*message], 0, 6), &o.byID, &o.byReceiver, &o.byScanKey)
	if !m.Delayed {
		sets = append(sets, &o.undelayed)
	}
	if !m.isParked() && (m.Delayed || m.Wake.After(scan.Immediately())) {
		sets = append(sets, &o.timed)
	}
	if m.isHeld() && !m.hold.queued.IsZero() {
		sets = append(sets, &o.queued)
	}
	return slices.Values(sets)
}

// add stores a copy of posted.
func (o *outbox) add(posted *driver.Message) {
	o.lastPosition++
	m := &message{Message: *posted, position: o.lastPosition}
	m.Payload.Data = bytes.Clone(m.Payload.Data)
	o.put(m)
}

func (o *outbox) put(m *message) {
	for set := range o.setsOf(m) {
		set.put(m)
	}
}

func (o *outbox) remove(m *message) {
	for set := range o.setsOf(m) {
		set.remove(m)
	}
}

// update calls change, which changes m, and keeps the sets in order.
func (o *outbox) update(m *message, change func()) {
	o.remove(m)
	change()
	o.put(m)
}

// unpark makes m deliverable at once.
func (o *outbox) unpark(m *message) {
	o.update(m, func() {
		m.Attempts = 0
		m.Wake = scan.Immediately()
		if m.Delayed {
			m.Wake = m.Wake.Add(time.Second) // so that a scan doesn't block it with the undelayed ones
		}
	})
}

// find returns the message with the given ID, or nil.
func (o *outbox) find(id string) *message {
	m, _ := first(o.byID.ascend(&message{ID: id}, func(m *message) bool { return m.ID == id }))
	return m
}

// findCall returns the ID of the message for the last call of a schedule, or "" if that is no longer stored. A call that has
// saved some of its changes is stored under its original ID, followed by a period and a suffix.
func (o *outbox) findCall(id string) string {
	if id == "" || o.find(id) != nil {
		return id
	}
	withSuffix := id + "."
	if m, ok := first(o.byID.ascend(&message{ID: withSuffix}, func(m *message) bool { return strings.HasPrefix(m.ID, withSuffix) })); ok {
		return m.ID
	}
	return ""
}

// inbox yields the messages to a receiver, in order.
func (o *outbox) inbox(to cluster.Identity) iter.Seq[*message] {
	return o.byReceiver.ascend(&message{To: to}, func(m *message) bool { return m.To == to })
}

// inChannel yields the undelayed messages of c, in order.
func (o *outbox) inChannel(c channel) iter.Seq[*message] {
	return o.undelayed.ascend(&message{From: c.from, To: c.to}, func(m *message) bool { return m.channel() == c })
}

// parked yields the parked messages whose position is greater than after, in order.
func (o *outbox) parked(after int64) iter.Seq[*message] {
	return o.byScanKey.ascend(&message{position: after + 1}, (*message).isParked)
}

// isBlocked reports whether an earlier undelayed message in the channel of m waits.
func (o *outbox) isBlocked(m *message, now time.Time) bool {
	for earlier := range o.inChannel(m.channel()) {
		if earlier.position >= m.position {
			break
		}
		if earlier.waits(now) {
			return true
		}
	}
	return false
}

// deliverable returns a function that reports whether a message is deliverable. It must be called with the messages of one inbox,
// in order.
func deliverable(now time.Time) func(*message) bool {
	blocked := make(map[cluster.Identity]bool) // by sender
	return func(m *message) bool {
		if m.waits(now) && !m.Delayed {
			blocked[m.From] = true
		}
		return !m.waits(now) && (m.Delayed || !blocked[m.From])
	}
}
