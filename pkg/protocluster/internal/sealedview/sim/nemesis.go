package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// faultKind is a weighted kind of fault. begin starts the fault, and returns a description
// and a function that ends it, or nil.
type faultKind struct {
	weight int
	begin  func(w *world) (what string, end func())
}

// faultKinds returns the faults of the run's profile.
func (w *world) faultKinds() []faultKind {
	all := []faultKind{
		{6, cutOneWay}, {4, cutBothWays}, {4, isolate}, {3, split}, {3, lossy}, {3, slow}, {2, twice}, {2, mixed},
		{8, pause}, {3, sleep}, {4, crash}, {3, leave}, {3, join}, {2, wave}, {3, mute},
	}
	switch w.plan.profile {
	case Rolling:
		return []faultKind{{1, leave}, {1, join}}
	case Churn:
		all = append(all, faultKind{20, leave}, faultKind{25, join}, faultKind{10, crash}, faultKind{10, pause})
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
func (w *world) injectFault() {
	if w.now >= w.plan.faultPhase {
		return
	}
	w.push(event{at: w.now + w.exponential(w.plan.every), kind: fault})
	total := 0
	for _, t := range w.faults {
		total += t.weight
	}
	pick := w.rng.IntN(total)
	for _, t := range w.faults {
		if pick -= t.weight; pick < 0 {
			what, end := t.begin(w)
			if what != "" {
				w.note(note{what: noteFault, proc: -1, text: what})
			}
			if end != nil {
				w.push(event{at: min(w.now+w.exponential(w.plan.lasts), w.plan.faultPhase), kind: repair, payload: end})
			}
			return
		}
	}
}

// exponential returns an exponentially distributed duration with the given mean.
func (w *world) exponential(mean time.Duration) time.Duration {
	return min(time.Duration(w.rng.ExpFloat64()*float64(mean)), 10*mean) + 1
}

// randomProcess returns a random running process, or nil.
func (w *world) randomProcess() *process {
	var some []*process
	for _, p := range w.running {
		if p != nil {
			some = append(some, p)
		}
	}
	if len(some) == 0 {
		return nil
	}
	return some[w.rng.IntN(len(some))]
}

func (w *world) cut(from, to int) func() {
	w.net.cut[from][to]++
	return func() { w.net.cut[from][to]-- }
}

func cutOneWay(w *world) (string, func()) {
	a, b := w.rng.IntN(maxMachines), w.rng.IntN(maxMachines)
	return fmt.Sprintf("machine %c cannot reach %c", 'a'+a, 'a'+b), w.cut(a, b)
}

func cutBothWays(w *world) (string, func()) {
	a, b := w.rng.IntN(maxMachines), w.rng.IntN(maxMachines)
	there, back := w.cut(a, b), w.cut(b, a)
	return fmt.Sprintf("machines %c and %c are partitioned from each other", 'a'+a, 'a'+b), func() { there(); back() }
}

func isolate(w *world) (string, func()) {
	m := w.rng.IntN(maxMachines)
	return fmt.Sprintf("machine %c is isolated from the other machines", 'a'+m), w.part(func(i int) bool { return i == m })
}

func split(w *world) (string, func()) {
	side := w.rng.Uint32()
	return fmt.Sprintf("the machines are partitioned: %09b", side&(1<<maxMachines-1)), w.part(func(i int) bool { return side>>i&1 == 1 })
}

// part partitions the machines according to side, and returns a function that heals the
// partition.
func (w *world) part(side func(int) bool) func() {
	var ends []func()
	for a := range maxMachines {
		for b := range maxMachines {
			if side(a) != side(b) {
				ends = append(ends, w.cut(a, b))
			}
		}
	}
	return func() {
		for _, end := range ends {
			end()
		}
	}
}

func lossy(w *world) (string, func()) {
	w.net.loss = w.rng.Float64() * 0.5
	return fmt.Sprintf("%.0f%% of messages are lost", 100*w.net.loss), func() { w.net.loss = 0 }
}

func slow(w *world) (string, func()) {
	w.net.delay = w.exponential(100 * time.Millisecond)
	return fmt.Sprintf("messages take up to %v", w.net.delay), func() { w.net.delay = 0 }
}

func twice(w *world) (string, func()) {
	w.net.twice = 0.3
	return "messages are duplicated", func() { w.net.twice = 0 }
}

func mixed(w *world) (string, func()) {
	w.net.mixed, w.net.delay = true, w.exponential(50*time.Millisecond)
	return "messages are reordered", func() { w.net.mixed, w.net.delay = false, 0 }
}

func pause(w *world) (string, func()) {
	p := w.randomProcess()
	if p == nil {
		return "", nil
	}
	w.pause(p, w.exponential(w.plan.lasts))
	return fmt.Sprintf("%s is paused until %.6f", p.self.ID, p.paused.Seconds()), nil
}

// sleep suspends a machine, which also stops its clock.
func sleep(w *world) (string, func()) {
	p := w.randomProcess()
	if p == nil || p.paused > w.now {
		return "", nil
	}
	p.asleep = w.now
	w.pause(p, w.exponential(2*w.plan.lasts))
	return fmt.Sprintf("machine %c is suspended until %.6f", 'a'+p.machine, p.paused.Seconds()), nil
}

func pauseMost(w *world) (string, func()) {
	for _, p := range w.running {
		if p != nil && w.rng.IntN(3) > 0 {
			w.pause(p, w.exponential(4*w.plan.lasts))
		}
	}
	return "most processes are paused", nil
}

func (w *world) pause(p *process, d time.Duration) {
	p.paused = max(p.paused, min(w.now+d, max(w.now, w.plan.faultPhase)))
	w.push(event{at: p.paused, kind: resume, proc: p.id})
}

func crash(w *world) (string, func()) {
	p := w.randomProcess()
	if p == nil || w.mode == Liveness && w.plan.profile != Majority && !w.spare(p) {
		return "", nil
	}
	w.crash(p)
	return "", nil
}

func crashMost(w *world) (string, func()) {
	for _, p := range w.running {
		if p != nil && w.rng.IntN(3) > 0 {
			w.crash(p)
		}
	}
	return "most processes have crashed", nil
}

func (w *world) crash(p *process) {
	if w.plan.lie == EarlyEnded {
		w.reportExit(p)
		w.later(w.exponential(w.plan.lasts), func() {
			if !p.dead {
				w.stop(p, "crashes")
			}
		})
		return
	}
	w.stop(p, "crashes")
	if w.plan.parents && w.rng.IntN(4) > 0 { // otherwise the parent died too
		w.reportExit(p)
	}
	if w.rng.IntN(4) > 0 {
		w.push(event{at: w.now + w.exponential(2*time.Second), kind: start, from: int32(p.machine)})
	}
}

// spare reports whether the stored view can lose p and still have live majorities of its
// monitors, its voters and its previous voters.
func (w *world) spare(p *process) bool {
	v := w.store.view
	if v == nil || !slices.ContainsFunc(v.Members, func(m sealedview.Member) bool {
		q := w.byID[m.ID]
		return q != p && !q.dead && !q.leaving
	}) {
		return false
	}
	return w.most(v.Monitors(), p) && w.most(v.Voters(), p) && w.most(v.Previous, p)
}

func (w *world) most(voters []string, but *process) bool {
	alive := 0
	for _, id := range voters {
		if id == sealedview.StoreVoter {
			alive++
			continue
		}
		if q := w.byID[id]; q != but && !q.dead {
			alive++
		}
	}
	return len(voters) == 0 || alive >= sealedview.Quorum(len(voters))
}

func leave(w *world) (string, func()) {
	p := w.randomProcess()
	if p == nil || p.node.View() == nil || p.leaving || w.mode == Liveness && !w.spare(p) {
		return "", nil
	}
	p.leaving = true
	if p.paused <= w.now {
		w.step(p, sealedview.Leave{})
	}
	return p.self.ID + " is asked to leave", nil
}

func join(w *world) (string, func()) {
	m := w.rng.IntN(maxMachines)
	if w.running[m] != nil {
		return "", nil
	}
	w.push(event{at: w.now, kind: start, from: int32(m)})
	return fmt.Sprintf("machine %c starts", 'a'+m), nil
}

func storeStalls(w *world) (string, func()) {
	w.store.stalled = max(w.store.stalled, min(w.now+w.exponential(w.plan.lasts), w.plan.faultPhase))
	return fmt.Sprintf("the store stalls until %.6f", w.store.stalled.Seconds()), nil
}

func storeCut(w *world) (string, func()) {
	if w.rng.IntN(3) == 0 {
		var ends []func()
		for m := range maxMachines {
			ends = append(ends, w.cut(m, toStore))
		}
		return "all machines lose the store", func() {
			for _, end := range ends {
				end()
			}
		}
	}
	m := w.rng.IntN(maxMachines)
	return fmt.Sprintf("machine %c loses the store", 'a'+m), w.cut(m, toStore)
}

func writeFails(w *world) (string, func()) {
	w.store.fails, w.store.late = w.rng.Float64()/2, w.rng.Float64()/2
	return "store writes fail before or after being applied, or are applied late",
		func() { w.store.fails, w.store.late = 0, 0 }
}
