package sim

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// liveness tracks a cluster's recovery after the faults end.
type liveness struct {
	*scheduler
	plan    *plan
	procs   *processes
	checker *checker
	store   *store

	agreed time.Duration // time until all members shared a view
	served time.Duration // time until all identities were served
	over   bool
	lost   bool // a majority of the voters was lost before the others could react
	queued bool // when the faults ended, one removal was waiting behind another
}

// recovery is the base time limit for recovery.
const recovery = 3 * time.Second

// bound returns the time limit for converging on one view and serving every identity. It
// allows for an override if a majority was lost or the store may have rolled back.
func (l *liveness) bound() time.Duration {
	b := recovery + slices.Max(l.plan.delays[:])
	if l.queued {
		b += l.plan.params.Suspect + l.plan.params.Outlast(l.plan.params.Lease)
	}
	if l.plan.profile == Full {
		b += time.Duration(l.plan.room) * l.plan.params.Batch // each joiner needs a view change of its own
	}
	if l.lost || l.plan.profile == Majority || l.plan.profile == Backup {
		b += 2 * (l.plan.params.Stale() + 10*l.plan.params.Lease)
	}
	return b
}

// start begins the periodic checks. Call it when the faults end.
func (l *liveness) start() {
	l.queued = l.removalsQueued()
	l.push(event{at: l.now, kind: checkLiveness})
}

// removalsQueued reports whether the store excludes one member while another is dead. The dead
// member may then not get two accusers until after the next view change.
func (l *liveness) removalsQueued() bool {
	v := l.store.view
	return v != nil && len(v.Excluded) > 0 && slices.ContainsFunc(v.Members, func(m sealedview.Member) bool {
		return l.procs.byID[m.ID].dead && !slices.Contains(v.Excluded, m.ID)
	})
}

// lostMajority reports whether recovery needs an override, because a majority is dead
// among the current view's voters, or among the previous voters of an unsealed view.
func (l *liveness) lostMajority() bool {
	v := l.store.view
	if v == nil {
		return true
	}
	sealed, alive := false, false
	for i := range v.Members {
		p := l.procs.byID[v.Members[i].ID]
		u := p.node.View()
		alive = alive || !p.dead
		sealed = sealed || !p.dead && u != nil && u.Stamp == v.Stamp && p.node.LeasedUntil() > never
	}
	return !alive || !l.procs.majorityAlive(v.Voters(), nil) || !sealed && !l.procs.majorityAlive(v.Previous, nil)
}

// check periodically checks the progress of recovery.
func (l *liveness) check() {
	since := l.now - l.plan.faultPhase
	l.lost = l.lost || l.lostMajority()
	if l.agreed < 0 && l.agree() {
		l.agreed = since
	}
	missing := l.unserved()
	if l.served < 0 && len(missing) == 0 {
		l.served = since
	}
	switch bound := l.bound(); {
	case since >= bound && l.agreed < 0:
		l.checker.fail("members have not converged %v after the faults ended", since)
	case since >= bound && l.served < 0:
		l.checker.fail("%v after the faults ended, identities %v are not served", since, missing)
	case since < bound:
		l.push(event{at: l.now + 10*time.Millisecond, kind: checkLiveness})
	default:
		l.over = true
	}
}

// agree reports whether the running processes are exactly the members of the stored view,
// and all have installed it. If the view is full, other processes may still be waiting to
// join, but no member may be waiting to leave.
func (l *liveness) agree() bool {
	v := l.store.view
	if v == nil {
		return false
	}
	full := l.plan.exceedsLimit(len(v.Members) + 1)
	for _, p := range l.procs.running {
		if p == nil {
			continue
		}
		installed := p.node.View()
		if keptOut := full && installed == nil && !v.Has(p.self.ID); keptOut {
			continue
		}
		behind := installed == nil || installed.Stamp != v.Stamp
		if behind || full && p.leaving {
			return false
		}
	}
	for i := range v.Members {
		if l.procs.byID[v.Members[i].ID].dead {
			return false
		}
	}
	return true
}

// unserved returns the identities that no process serves.
func (l *liveness) unserved() []int {
	serving := l.procs.serving(l.now)
	var missing []int
	for k := range l.plan.identities {
		if serving&(1<<k) == 0 {
			missing = append(missing, k)
		}
	}
	return missing
}
