package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// nemesis injects random faults into the network, the store and the processes. No other
// part depends on it.
type nemesis struct {
	*scheduler
	plan    *plan
	procs   *processes
	trace   *trace
	net     *network
	store   *store
	cluster *cluster
	faults  []faultKind
}

// faultKind is a weighted kind of fault. begin starts the fault, and returns a description
// and a function that ends it, or nil.
type faultKind struct {
	weight int
	begin  func(n *nemesis) (what string, end func())
}

// faultKinds returns the faults of a profile.
func faultKinds(profile Profile) []faultKind {
	all := []faultKind{
		{6, cutOneWay}, {4, cutBothWays}, {4, isolate}, {3, split}, {3, lossy}, {3, slow}, {2, twice}, {2, mixed},
		{8, pause}, {3, sleep}, {4, crash}, {3, leave}, {3, join}, {2, wave}, {3, mute},
	}
	switch profile {
	case Rolling:
		return []faultKind{{1, leave}, {1, join}}
	case Churn:
		all = append(all, faultKind{20, leave}, faultKind{25, join}, faultKind{10, crash}, faultKind{10, pause})
	case Full:
		all = append(all, faultKind{10, leave}, faultKind{10, join}, faultKind{10, crash})
	case Majority:
		all = append(all, faultKind{8, crashMost}, faultKind{8, pauseMost}, faultKind{10, exile})
	case Backup:
		return append(all, faultKind{10, rollBack}, faultKind{3, deleteRecord}, faultKind{2, replaceCluster},
			faultKind{3, garble}, faultKind{4, writeFails},
			faultKind{4, pauseMost}, faultKind{8, rewind}, faultKind{8, fork})
	}
	return append(all, faultKind{2, silence},
		faultKind{4, storeStalls}, faultKind{6, storeCut}, faultKind{5, writeFails}, faultKind{4, stale}, faultKind{2, readOnly})
}

// injectFault injects a random fault and schedules the next one.
func (n *nemesis) injectFault() {
	if n.now >= n.plan.faultPhase {
		return
	}
	n.push(event{at: n.now + n.exponential(n.plan.every), kind: fault})
	total := 0
	for _, t := range n.faults {
		total += t.weight
	}
	pick := n.rng.IntN(total)
	for _, t := range n.faults {
		if pick -= t.weight; pick < 0 {
			what, end := t.begin(n)
			if what != "" {
				n.trace.fault(what)
			}
			if end != nil {
				n.push(event{at: min(n.now+n.exponential(n.plan.lasts), n.plan.faultPhase), kind: repair, payload: end})
			}
			return
		}
	}
}

// heal ends the store faults and pauses. Network faults end at the same instant, through
// their own repair events. Each stopped machine randomly restarts or stays down.
func (n *nemesis) heal() {
	n.trace.fault("all faults end")
	n.store.stalled, n.store.fails, n.store.late, n.store.refused = 0, 0, 0, 0
	n.store.triggered = nil
	for m, p := range n.procs.running {
		if p == nil && m < n.plan.machines && (n.rng.IntN(2) == 0 || n.procs.alive() == 0) {
			n.push(event{at: n.now, kind: start, from: int32(m)})
		}
		if p != nil && p.paused > n.now {
			p.paused = n.now
			n.push(event{at: n.now, kind: resume, proc: p.id})
		}
	}
}

// later schedules a function to run after d, or when the faults end if that is sooner.
func (n *nemesis) later(d time.Duration, what func()) {
	n.push(event{at: min(n.now+d, n.plan.faultPhase), kind: repair, payload: what})
}

func cutOneWay(n *nemesis) (string, func()) {
	a, b := n.rng.IntN(maxMachines), n.rng.IntN(maxMachines)
	return fmt.Sprintf("machine %c cannot reach %c", 'a'+a, 'a'+b), n.net.cut(a, b)
}

func cutBothWays(n *nemesis) (string, func()) {
	a, b := n.rng.IntN(maxMachines), n.rng.IntN(maxMachines)
	there, back := n.net.cut(a, b), n.net.cut(b, a)
	return fmt.Sprintf("machines %c and %c are partitioned from each other", 'a'+a, 'a'+b), func() { there(); back() }
}

func isolate(n *nemesis) (string, func()) {
	m := n.rng.IntN(maxMachines)
	return fmt.Sprintf("machine %c is isolated from the other machines", 'a'+m), n.net.partition(func(i int) bool { return i == m })
}

func split(n *nemesis) (string, func()) {
	side := n.rng.Uint32()
	return fmt.Sprintf("the machines are partitioned: %09b", side&(1<<maxMachines-1)),
		n.net.partition(func(i int) bool { return side>>i&1 == 1 })
}

func lossy(n *nemesis) (string, func()) {
	n.net.loss = n.rng.Float64() * 0.5
	return fmt.Sprintf("%.0f%% of messages are lost", 100*n.net.loss), func() { n.net.loss = 0 }
}

func slow(n *nemesis) (string, func()) {
	n.net.delay = n.exponential(100 * time.Millisecond)
	return fmt.Sprintf("messages take up to %v", n.net.delay), func() { n.net.delay = 0 }
}

func twice(n *nemesis) (string, func()) {
	n.net.twice = 0.3
	return "messages are duplicated", func() { n.net.twice = 0 }
}

func mixed(n *nemesis) (string, func()) {
	n.net.mixed, n.net.delay = true, n.exponential(50*time.Millisecond)
	return "messages are reordered", func() { n.net.mixed, n.net.delay = false, 0 }
}

func pause(n *nemesis) (string, func()) {
	p := n.procs.random(n.rng)
	if p == nil {
		return "", nil
	}
	n.pause(p, n.exponential(n.plan.lasts))
	return fmt.Sprintf("%s is paused until %.6f", p.self.ID, p.paused.Seconds()), nil
}

// sleep suspends a machine, which also stops its clock.
func sleep(n *nemesis) (string, func()) {
	p := n.procs.random(n.rng)
	if p == nil || p.paused > n.now {
		return "", nil
	}
	p.asleep = n.now
	n.pause(p, n.exponential(2*n.plan.lasts))
	return fmt.Sprintf("machine %c is suspended until %.6f", 'a'+p.machine, p.paused.Seconds()), nil
}

func pauseMost(n *nemesis) (string, func()) {
	for _, p := range n.procs.running {
		if p != nil && n.rng.IntN(3) > 0 {
			n.pause(p, n.exponential(4*n.plan.lasts))
		}
	}
	return "most processes are paused", nil
}

func (n *nemesis) pause(p *process, d time.Duration) {
	p.paused = max(p.paused, min(n.now+d, max(n.now, n.plan.faultPhase)))
	n.push(event{at: p.paused, kind: resume, proc: p.id})
}

func crash(n *nemesis) (string, func()) {
	p := n.procs.random(n.rng)
	if p == nil || n.plan.mode == Liveness && n.plan.profile != Majority && !n.spare(p) {
		return "", nil
	}
	n.crash(p)
	return "", nil
}

func crashMost(n *nemesis) (string, func()) {
	for _, p := range n.procs.running {
		if p != nil && n.rng.IntN(3) > 0 {
			n.crash(p)
		}
	}
	return "most processes have crashed", nil
}

func (n *nemesis) crash(p *process) {
	if n.plan.lie == EarlyEnded {
		n.cluster.reportExit(p)
		n.later(n.exponential(n.plan.lasts), func() {
			if !p.dead {
				n.cluster.stop(p, "crashes")
			}
		})
		return
	}
	n.cluster.stop(p, "crashes")
	if n.plan.parents && n.rng.IntN(4) > 0 { // otherwise the parent died too
		n.cluster.reportExit(p)
	}
	if n.rng.IntN(4) > 0 {
		n.push(event{at: n.now + n.exponential(2*time.Second), kind: start, from: int32(p.machine)})
	}
}

// spare reports whether the stored view can lose p and still have live majorities of its
// monitors, its voters and its previous voters.
func (n *nemesis) spare(p *process) bool {
	v := n.store.view
	if v == nil || !slices.ContainsFunc(v.Members, func(m sealedview.Member) bool {
		q := n.procs.byID[m.ID]
		return q != p && !q.dead && !q.leaving
	}) {
		return false
	}
	return n.procs.majorityAlive(v.Monitors(), p) && n.procs.majorityAlive(v.Voters(), p) && n.procs.majorityAlive(v.Previous, p)
}

func leave(n *nemesis) (string, func()) {
	p := n.procs.random(n.rng)
	if p == nil || p.node.View() == nil || p.leaving || (n.plan.mode == Liveness || n.plan.faultFree()) && !n.spare(p) {
		return "", nil
	}
	p.leaving = true
	if p.paused <= n.now {
		n.cluster.step(p, sealedview.Leave{})
	}
	return p.self.ID + " is asked to leave", nil
}

func join(n *nemesis) (string, func()) {
	m := n.rng.IntN(maxMachines)
	if n.procs.running[m] != nil {
		return "", nil
	}
	n.push(event{at: n.now, kind: start, from: int32(m)})
	return fmt.Sprintf("machine %c starts", 'a'+m), nil
}

func storeStalls(n *nemesis) (string, func()) {
	n.store.stalled = max(n.store.stalled, min(n.now+n.exponential(n.plan.lasts), n.plan.faultPhase))
	return fmt.Sprintf("the store stalls until %.6f", n.store.stalled.Seconds()), nil
}

func storeCut(n *nemesis) (string, func()) {
	if n.rng.IntN(3) == 0 {
		var ends []func()
		for m := range maxMachines {
			ends = append(ends, n.net.cut(m, toStore))
		}
		return "all machines lose the store", endAll(ends)
	}
	m := n.rng.IntN(maxMachines)
	return fmt.Sprintf("machine %c loses the store", 'a'+m), n.net.cut(m, toStore)
}

func writeFails(n *nemesis) (string, func()) {
	n.store.fails, n.store.late = n.rng.Float64()/2, n.rng.Float64()/2
	return "store writes fail before or after being applied, or are applied late",
		func() { n.store.fails, n.store.late = 0, 0 }
}
