package membership

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// notifier queues the calls to the Host, and makes them in order on one goroutine. It
// shares the Membership's lock, so that a step queues its calls atomically and Claim can
// check which view the host has seen.
type notifier struct {
	config  *Config
	rejoin  func(ctx context.Context, pause time.Duration) // called after Host.Evicted returns
	wake    chan struct{}                                  // calls are pending
	rejoins rejoins                                        // owned by run

	mu     *cond            // guards the fields below
	calls  []call           // pending, in order
	seen   *sealedview.View // the latest view that the host has seen
	lapses uint64           // see Stats.Lapses
	barred time.Time        // see Stats.Barred

	staysOut bool // see Membership.StayOut
}

// call is a pending call to the host.
type call struct {
	what what
	self string
	view *sealedview.View
}

type what uint8

const (
	installed what = iota
	evicted
	lapsed
	regained
)

// enqueue queues a call to the host. n.mu must be held.
func (n *notifier) enqueue(c call) {
	if c.what == lapsed {
		n.lapses++
	}
	n.calls = append(n.calls, c)
}

// run delivers queued calls to the host until ctx is done.
func (n *notifier) run(ctx context.Context) {
	for {
		n.mu.Lock()
		calls := n.calls
		n.calls = nil
		n.mu.Unlock()
		for _, c := range calls {
			n.call(ctx, c)
		}
		select {
		case <-n.wake:
		case <-ctx.Done():
			return
		}
	}
}

func (n *notifier) call(ctx context.Context, c call) {
	switch host := n.config.Host; c.what {
	case installed:
		if n.rejoins.joined.IsZero() {
			n.rejoins.joined = time.Now()
		}
		host.Installed(c.self, c.view)
		n.mu.Lock()
		n.seen = c.view // allows claims under the view
		n.mu.broadcast()
		n.mu.Unlock()
	case evicted:
		host.Evicted(c.self, c.view)
		n.rejoin(ctx, n.backOff())
	case lapsed:
		host.Lapsed()
	case regained:
		host.Regained()
	}
}

// backOff records a removal and returns the delay before rejoining. It logs an error if
// the node is removed too often.
func (n *notifier) backOff() time.Duration {
	now := time.Now()
	pause := n.rejoins.evicted(now)
	n.mu.Lock()
	if pause > 0 {
		n.barred = now.Add(pause)
	}
	intended := n.staysOut // the host has logged its reason
	n.mu.Unlock()
	if n.rejoins.row >= removalsBeforeError && !intended {
		n.config.Logger.Error("membership: this member is being removed repeatedly because it is too slow to renew its "+
			"lease or cannot connect; check its CPU, memory, file descriptors and network", "times", n.rejoins.row,
			"within", now.Sub(n.rejoins.startTime).Round(time.Second).String(), "joins in", pause.Round(time.Millisecond).String())
	}
	return pause
}
