// Package failover is the naive stand-in for Failover. It checks the member's own lease, but never waits for another member's.
package failover

import (
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// A Lease is a member's right to serve.
type Lease struct {
	Epoch uint64
	Until time.Time
}

// A Gate remembers no views.
type Gate struct{}

// New returns a gate.
func New(func(cluster.Identity, []cluster.Member) (cluster.Member, error), time.Duration) *Gate {
	return &Gate{}
}

// Change ignores a view.
func (*Gate) Change(time.Time, *cluster.View) {}

// Admit admits every identity until lease expires.
func (*Gate) Admit(now time.Time, lease Lease, _ cluster.Identity) error {
	if now.Before(lease.Until) {
		return nil
	}
	return errors.New("the lease has expired")
}
