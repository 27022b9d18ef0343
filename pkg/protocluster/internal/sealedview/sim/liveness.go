package sim

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// liveness tracks a cluster's recovery after the faults end.
type liveness struct {
	agreed  time.Duration // time until all members shared a view
	served  time.Duration // time until all identities were served
	over    bool
	reached []time.Duration // when each identity was last served
	lost    bool            // a majority of the voters was lost before the others could react
	queued  bool            // when the faults ended, one removal was waiting behind another
}

// recovery is the base time limit for recovery.
const recovery = 3 * time.Second

// bound returns the time limit for converging on one view and serving every identity. It
// allows for an override if a majority was lost or the store may have rolled back.
func (w *world) bound() time.Duration {
	b := recovery
	if w.liveness.queued {
		b += w.plan.params.Suspect + w.plan.params.Outlast(w.plan.params.Lease)
	}
	if w.liveness.lost || w.plan.profile == Majority || w.plan.profile == Backup {
		b += 2 * (w.plan.params.Stale() + 10*w.plan.params.Lease)
	}
	return b
}

// heal ends all faults. Each stopped machine randomly restarts or stays down.
func (w *world) heal() {
	w.note(note{what: noteFault, proc: -1, text: "all faults end"})
	w.net = network{last: w.net.last}
	w.store.stalled, w.store.fails, w.store.late, w.store.refused = 0, 0, 0, 0
	w.ambush = nil
	for m, p := range w.running {
		if p == nil && m < w.plan.machines && (w.rng.IntN(2) == 0 || w.alive() == 0) {
			w.push(event{at: w.now, kind: start, from: int32(m)})
		}
		if p != nil && p.paused > w.now {
			p.paused = w.now
			w.push(event{at: w.now, kind: resume, proc: p.id})
		}
	}
	w.liveness.queued = w.removalsQueued()
	w.push(event{at: w.now, kind: checkLiveness})
}

// removalsQueued reports whether the store excludes one member while another is dead. The dead
// member may then not get two accusers until after the next view change.
func (w *world) removalsQueued() bool {
	v := w.store.view
	return v != nil && len(v.Excluded) > 0 && slices.ContainsFunc(v.Members, func(m sealedview.Member) bool {
		return w.byID[m.ID].dead && !slices.Contains(v.Excluded, m.ID)
	})
}

// lostMajority reports whether recovery needs an override, because a majority is dead
// among the current view's voters, or among the previous voters of an unsealed view.
func (w *world) lostMajority() bool {
	v := w.store.view
	if v == nil {
		return true
	}
	sealed, alive := false, false
	for i := range v.Members {
		p := w.byID[v.Members[i].ID]
		u := p.node.View()
		alive = alive || !p.dead
		sealed = sealed || !p.dead && u != nil && u.Stamp == v.Stamp && p.node.Until() > never
	}
	return !alive || !w.most(v.Voters(), nil) || !sealed && !w.most(v.Previous, nil)
}

// checkLiveness periodically checks the progress of recovery.
func (w *world) checkLiveness() {
	since := w.now - w.plan.faultPhase
	w.liveness.lost = w.liveness.lost || w.lostMajority()
	if w.liveness.agreed < 0 && w.agree() {
		w.liveness.agreed = since
	}
	missing := w.checker.unserved(w)
	if w.liveness.served < 0 && len(missing) == 0 {
		w.liveness.served = since
	}
	switch bound := w.bound(); {
	case since >= bound && w.liveness.agreed < 0:
		w.fail("members have not converged %v after the faults ended", since)
	case since >= bound && w.liveness.served < 0:
		w.fail("%v after the faults ended, identities %v are not served", since, missing)
	case since < bound:
		w.push(event{at: w.now + 10*time.Millisecond, kind: checkLiveness})
	default:
		w.liveness.over = true
	}
}

// agree reports whether the running processes are exactly the members of the stored view,
// and all have installed it.
func (w *world) agree() bool {
	v := w.store.view
	if v == nil {
		return false
	}
	for _, p := range w.running {
		if p != nil && (p.node.View() == nil || p.node.View().Stamp != v.Stamp) {
			return false
		}
	}
	for i := range v.Members {
		if w.byID[v.Members[i].ID].dead {
			return false
		}
	}
	return true
}

// faultFree reports whether the profile is free of faults.
func (w *world) faultFree() bool { return w.plan.profile == Calm || w.plan.profile == Rolling }

// trackLease records whether p has a lease after a step. Without faults, a member must
// regain its lease in a new view within one or two renewals, or three if views change
// back to back.
func (w *world) trackLease(p *process, leased bool) {
	switch {
	case leased:
		if w.faultFree() && p.without > 0 && w.now-p.without > w.plan.params.Lease*7/10 {
			w.fail("%s had no lease for %v in a run without faults", p.self.ID, w.now-p.without)
		}
		p.without = 0
	case p.leased:
		p.without = w.now
	}
	p.leased = leased
}

// checkAvailability checks that no identity has been unavailable for long. Without faults, a
// handoff takes about half a second.
func (w *world) checkAvailability() {
	if !w.faultFree() {
		return
	}
	serving := w.checker.serving(w)
	for k, since := range w.liveness.reached {
		if serving&(1<<k) != 0 {
			w.liveness.reached[k] = w.now
		} else if since > 0 && w.now-since > w.plan.params.Lease*3/2 {
			w.fail("identity %d was unavailable for %v in a run without faults", k, w.now-since)
		}
	}
}
