package sealedview

import (
	"errors"
	"fmt"
	"time"
)

// MaxRemovalDelay is the longest Params.RemovalDelay. With a longer one, the links to a silent
// member would time out while it is still in the view; see remote.Config.DeadAfter.
const MaxRemovalDelay = 3 * time.Second

// Params holds the protocol's timing parameters. Except for RemovalDelay, they must be the
// same on all nodes of a cluster.
type Params struct {
	// Lease (L) is how long a voter's grant prevents it from helping to replace the
	// member.
	Lease time.Duration
	// Renew (H) is the lease renewal interval. It must be at most a third of Term, so
	// that a lease survives two lost rounds.
	Renew time.Duration
	// Drift (rho) is the maximum rate error of any clock, as a fraction.
	Drift float64
	// Margin (m) is subtracted from the lease to cover the delay between checking it and
	// acting on it.
	Margin time.Duration
	// Suspect is the failure detection timeout. A pause of up to Suspect minus Renew has
	// no effect. Suspect must not exceed Lease. Values below Lease minus Renew gain
	// nothing, because a removal must wait for the lease anyway.
	Suspect time.Duration
	// Store is how long a member may serve without a view confirmation. The latest
	// confirmation can already be a fifteenth of Store old when an outage begins, and
	// Consul needs several seconds to elect a leader afterward. The default of 75s
	// therefore tolerates a one-minute outage.
	Store time.Duration
	// Settle is how long a member must observe the store continuously before it relies on
	// the store alone. If the store has lost its record, this gives other members time to
	// restore it.
	Settle time.Duration
	// Batch is how long join requests are collected for one view change.
	Batch time.Duration
	// RemovalDelay (D) is how long this node waits beyond Suspect before it accuses a peer.
	// Safety does not depend on it.
	RemovalDelay time.Duration

	without safetyRule
}

// Defaults returns the parameters for which the protocol was designed.
func Defaults() Params {
	return Params{
		Lease:   time.Second,
		Renew:   250 * time.Millisecond,
		Drift:   0.01,
		Margin:  20 * time.Millisecond,
		Suspect: 900 * time.Millisecond,
		Store:   75 * time.Second,
		Settle:  time.Second,
		Batch:   75 * time.Millisecond,
	}
}

// Check returns an error that lists every invalid parameter. A Node does not check its
// parameters.
func (p Params) Check() error {
	var faults []error
	fault := func(wrong bool, format string, args ...any) {
		if wrong {
			faults = append(faults, fmt.Errorf("sealedview: "+format, args...))
		}
	}
	fault(p.Drift < 0 || p.Drift > 0.1, "drift %v is not between 0 and 0.1", p.Drift)
	fault(p.Margin < 0 || p.Batch < 0, "margin and batch time must not be negative")
	fault(p.Renew < time.Millisecond, "renewal interval %v must be at least 1ms", p.Renew)
	fault(3*p.Renew > p.Term(), "lease term %v must be at least three renewal intervals of %v, to survive two lost rounds",
		p.Term(), p.Renew)
	fault(p.Suspect < 2*p.Renew || p.Suspect > p.Lease,
		"suspicion timeout %v must be between two renewal intervals (%v) and one lease (%v)", p.Suspect, 2*p.Renew, p.Lease)
	fault(p.Settle < p.Lease, "settle time %v must be at least one lease (%v)", p.Settle, p.Lease)
	fault(p.Store < 2*p.Lease, "store timeout %v must be at least two leases (%v)", p.Store, 2*p.Lease)
	return errors.Join(faults...)
}

// Term returns how long a member may rely on a grant, measured from when it sent the
// request: L(1-rho)/(1+rho) - m.
func (p *Params) Term() time.Duration {
	return time.Duration(float64(p.Lease)*(1-p.Drift)/(1+p.Drift)) - p.Margin
}

// Outlast returns how long to wait on any clock to be sure that d has elapsed on every
// other clock: d(1+rho)/(1-rho), rounded up.
func (p *Params) Outlast(d time.Duration) time.Duration {
	return time.Duration(float64(d)*(1+p.Drift)/(1-p.Drift)) + 1
}

// Fresh returns how long a view confirmation lets a member serve: T_store(1-2rho).
func (p *Params) Fresh() time.Duration {
	return time.Duration(float64(p.Store) * (1 - 2*p.Drift))
}

// Stale returns how long an override must wait for every view confirmation to expire:
// T_store(1+2rho).
func (p *Params) Stale() time.Duration {
	return time.Duration(float64(p.Store)*(1+2*p.Drift)) + 1
}

// StoreTimeout returns the timeout of a read or a write of the store. The protocol cannot use a
// later answer, which shows that the node was paused.
func (p *Params) StoreTimeout() time.Duration { return 2 * p.Lease }

// refresh returns the confirmation age at which a member of the given rank reads the
// store. Younger members wait longer, so that an older member's read reaches them first.
func (p *Params) refresh(rank int) time.Duration {
	return p.Store/15 + time.Duration(min(rank, maxMonitors))*3*p.Renew
}

// graceAfterPause returns how long a node that was late refrains from suspecting peers. It allows
// each peer two renewals.
func (p *Params) graceAfterPause() time.Duration { return 2 * p.Renew }

// twoRoundsMissed returns the silence after which a peer has clearly missed two renewals.
func (p *Params) twoRoundsMissed() time.Duration { return 2*p.Renew + p.Renew/2 }

// recoveryTimeout returns how long a member without a lease waits for normal recovery.
func (p *Params) recoveryTimeout() time.Duration { return 5 * p.Outlast(p.Lease) }
