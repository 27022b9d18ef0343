package pubsub

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
)

const (
	// checkEvery is how often a topic that is in use compares its copy with the registry, in case it has missed a change.
	checkEvery = 30 * time.Second
	// maxListWait is how long a new topic holds back all publications while it lacks the list. It is also the time between its attempts.
	maxListWait = time.Second
	// unlisted stands for the subscribers of such a topic in the log.
	unlisted = "any virtual actors"
)

var errNoList = fmt.Errorf("%w: the topic can't load its subscriptions, and is full; check the store", actor.ErrOverloaded)

// subscriberCache is a topic's copy of the identities in its registry. The registry sends each change, and waits for the topic's answer.
// The topic never blocks for the registry.
type subscriberCache struct {
	identities

	topic subscriptions.TopicID // of the topic

	next     *identities // the list that is arriving, or nil
	complete bool        // the registry has confirmed the list at least once
	awaited  bool        // it hasn't yet, and publications wait for that
	checking bool
	replaced bool      // a whole list has arrived since the check began
	failures int       // of the latest checks
	due      time.Time // of the next one

	// buffered holds the publications that only plain actors have been sent, because the list was not complete.
	buffered      []*publication
	bufferedBytes int
}

// checkAgain tells a topic to ask for its list again.
type checkAgain struct{ grains.Private }

// apply applies a change from the registry.
func (l *subscriberCache) apply(m *clusterpb.IdentityChange) {
	switch {
	case m.GetPart() == clusterpb.IdentityChange_NONE:
		l.next = nil // a registry sends nothing between the parts of a list, unless it has given up
	case m.GetPart() == clusterpb.IdentityChange_FIRST:
		l.next = new(newIdentities())
	case l.next == nil: // an earlier activation has had the first part
		return
	}
	into := &l.identities
	if l.next != nil {
		into = l.next
	}
	for to, on := range changesIn(m) {
		into.set(to, on)
	}
	if m.GetPart() == clusterpb.IdentityChange_LAST {
		l.identities = *l.next
		l.next = nil
		l.replaced = true
	}
}

// check asks the registry to bring the list up to date, if that is due.
func (t *topic) check(ctx actor.Context) {
	l := &t.list
	if l.checking || time.Now().Before(l.due) {
		return
	}
	l.checking = true
	l.replaced = false

	timeout := maxListWait << min(l.failures, 2) // short at first, because a move waits for it too
	answer := t.ext.node.RequestFuture(registryIdentity(t.name), subscriptions.NewListCheck(l.digest), timeout)
	ctx.ReenterAfter(answer, func(reply any, err error) { t.finishCheck(ctx, reply, err) })
}

// finishCheck handles the registry's answer to check.
func (t *topic) finishCheck(ctx actor.Context, reply any, err error) {
	l := &t.list
	l.checking = false
	if l.awaited {
		l.awaited = false
		t.release(ctx)
	}

	// The registry's member may not know yet that the topic has moved.
	wentElsewhere := changeIn(reply).GetPart() == clusterpb.IdentityChange_LAST && !l.replaced
	if err != nil || wentElsewhere {
		l.failures++
		l.due = time.Now().Add(maxListWait)
		if !l.complete {
			ctx.System().Scheduler().SendOnce(maxListWait, ctx.Self(), checkAgain{})
		}
		return
	}

	l.complete = true
	l.failures = 0
	l.due = time.Now().Add(checkEvery)
	t.sendBuffered()
	t.dismissRetired()
}

// sendBuffered sends the publications that were waiting for the list.
func (t *topic) sendBuffered() {
	buffered := t.list.buffered
	t.list.buffered = nil
	t.list.bufferedBytes = 0
	for _, p := range buffered {
		t.list.fanOut(t.ext.node, p, t.out.sendReserved)
	}
}

// dismissRetired gives up on the queues of former subscribers whose kind has been removed from the program.
func (t *topic) dismissRetired() {
	for _, to := range t.out.receivers() {
		if !to.relay && !t.list.all[to] && t.ext.isRetired(to.kind) {
			t.out.dismiss(to)
		}
	}
}

// fanOut calls send once for each of the listed virtual actors.
func (l *subscriberCache) fanOut(node *cluster.Cluster, p *publication, send func(subscriber, *publication)) {
	if len(l.all) == 0 {
		return
	}
	marked := p.sentAs(node, p.raw(), cluster.WithHeader(grains.TopicHeader, string(l.topic)))
	for to := range l.all {
		send(to, marked)
	}
}

// isFull reports whether the topic has to refuse publications until it has the list.
func (l *subscriberCache) isFull() bool {
	return len(l.buffered) >= maxQueued || l.bufferedBytes >= maxQueuedBytes
}

// sendToIdentities sends p to the listed virtual actors, or keeps it until the list is complete.
// A one-way publication can't be refused, so it has more room than isFull allows.
func (t *topic) sendToIdentities(p *publication) {
	switch l := &t.list; {
	case l.complete:
		l.fanOut(t.ext.node, p, t.out.send)
	case len(l.buffered) >= maxRelayed || l.bufferedBytes >= 2*maxQueuedBytes:
		t.out.misses.note(unlisted, 1, errNoList)
	default:
		l.buffered = append(l.buffered, p)
		l.bufferedBytes += p.size()
	}
}

// forward sends the publications that were waiting for the list to the topic's next activation. Each goes by itself, so that
// it keeps its headers. Its field To marks it with an empty name.
func (t *topic) forward(ctx context.Context, buffered []*publication) {
	self := toIdentity(topicIdentity(t.name))
	for _, p := range buffered {
		m := &clusterpb.Publication{Type: p.encoded.GetType(), Payload: p.encoded.GetPayload(), To: [][]byte{{}}}
		forwarded := &publication{from: grains.Unguarded(p.from), encoded: m}
		t.out.sendReserved(self, forwarded.sentAs(t.ext.node, m))
	}
	if len(buffered) > 0 {
		t.out.await(ctx, self)
	}
}

// isForwarded reports whether m comes from an earlier activation of the topic, which has sent it to the plain actors.
func isForwarded(m *clusterpb.Publication) bool { return len(m.GetTo()) > 0 }
