package assembled

import (
	"context"
	"fmt"
	"sync"
	"time"

	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	minority "github.com/protocluster/workshop/chapters/chapter4/09_minority"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// leaseKind is the pseudo-kind that members use to request leases from each other.
// Lookups are the only messages that a Host carries between Locators.
const leaseKind = "chapter4.lease"

// ballot is the quorum of one incarnation of a member. A member that is removed from the
// view rejoins, and votes, under a new ID.
type ballot struct {
	id     string
	quorum *minority.Quorum
}

// vote passes a new view to the quorum. It runs on Update's goroutine.
func (n *locator) vote(now time.Time, view *cluster.View) {
	if !n.votes {
		return
	}
	id := n.host.Self().ID
	b := n.ballot.Load()
	if b == nil || b.id != id {
		b = &ballot{id, minority.New(id, n.term)}
	}
	b.quorum.Change(now, view)
	n.ballot.Store(b)
}

// lease returns this member's current lease. Without the Minority exercise, the member grants its
// own.
func (n *locator) lease() failover.Lease {
	now := time.Now()
	l := failover.Lease{Epoch: n.view.Load().Epoch, Until: now.Add(n.term)}
	if n.votes {
		l.Until = n.ballot.Load().quorum.Until(now)
	}
	return l
}

// checkLease returns a retryable error unless the Failover exercise accepts the current lease.
func (n *locator) checkLease() error {
	if lease := n.lease(); failover.MayActivate(time.Now(), lease, lease.Epoch) {
		return nil
	}
	return &actor.RejectedError{Reason: fmt.Errorf("assembled: this member's lease has expired: %w", actor.ErrNotDelivered)}
}

// keepLease renews the lease four times per lease duration and on every view change. If
// the lease expires, it stops all activations.
func (n *locator) keepLease() {
	ticker := time.NewTicker(n.term / 4)
	defer ticker.Stop()
	requests := &leaseRequests{inFlight: make(map[string]bool)}
	for {
		n.renew(requests)
		if n.votes && !time.Now().Before(n.lease().Until) {
			n.host.Retain(func(cluster.Identity) bool { return false })
		}
		select {
		case <-n.wake:
		case <-ticker.C:
		case <-n.ctx.Done():
			return
		}
	}
}

// leaseRequests tracks the members that have a lease request in flight.
type leaseRequests struct {
	mu       sync.Mutex
	inFlight map[string]bool
}

// begin marks a request to member id as in flight. It returns false if one already is.
func (q *leaseRequests) begin(id string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.inFlight[id] {
		return false
	}
	q.inFlight[id] = true
	return true
}

func (q *leaseRequests) end(id string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.inFlight, id)
}

// renew sends a lease request to every other member that has none in flight. A node that
// isn't in the view, such as a client, needs no lease.
func (n *locator) renew(requests *leaseRequests) {
	view, self, b := n.view.Load(), n.host.Self(), n.ballot.Load()
	if _, member := view.Member(self.ID); !n.votes || !member || b.id != self.ID {
		return
	}
	for _, m := range view.Members {
		if m.ID == self.ID || !requests.begin(m.ID) {
			continue
		}
		n.tasks.Go(func() {
			defer requests.end(m.ID)
			ctx, cancel := context.WithTimeout(n.ctx, n.term)
			defer cancel()
			sent := time.Now()
			if _, err := n.host.Ask(ctx, m, cluster.Identity{Kind: leaseKind, Identity: self.ID}); err == nil {
				_ = b.quorum.Granted(m.ID, sent) // m may have left in the meantime
			}
		})
	}
}

// grant answers a lease request. It grants the lease if the requester is in the view.
func (n *locator) grant(id cluster.Identity) (*actor.PID, error) {
	if _, member := n.view.Load().Member(id.Identity); !member {
		return nil, fmt.Errorf("assembled: %s is not in this member's view: %w", id.Identity, actor.ErrNotDelivered)
	}
	return actor.NewPID(n.host.Self().Address, id.String()), nil
}
