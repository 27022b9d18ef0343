package sim

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// An ambush is a fault that triggers on the next view change, after the write has been
// applied but before its author learns the result.
type ambush func(author *process, v *sealedview.View)

// rewind sets an ambush that rolls the store back by one view and partitions the machines
// before all of them have seen the change.
func rewind(w *world) (string, func()) {
	if w.rng.IntN(2) == 0 {
		wave(w)
	}
	w.ambush = func(*process, *sealedview.View) {
		w.later(w.within(4*(w.plan.latency+w.plan.storeLatency)), func() {
			if !w.mayRewind() {
				return
			}
			side := w.rng.Uint32()
			w.later(w.within(6*w.plan.params.Lease), w.part(func(m int) bool { return side>>m&1 == 1 }))
			w.rewind(fmt.Sprintf("the machines are partitioned: %09b", side&(1<<maxMachines-1)))
		})
	}
	return "ambush set: the store will roll back", nil
}

func (w *world) mayRewind() bool {
	h := w.store.history
	return len(h) >= 2 && w.now < w.plan.faultPhase && w.mayGoBack(h[len(h)-2])
}

// rewind rolls the store back by one view without notifying watchers.
func (w *world) rewind(and string) {
	s := &w.store
	w.unwatched = true
	w.goBack(s.history[len(s.history)-2])
	w.unwatched = false
	w.note(note{what: noteFault, proc: -1, text: fmt.Sprintf("the store rolls back to %s; %s", viewText(s.view), and)})
}

// silence sets an ambush that isolates the author of a view change before it learns the
// result, while other nodes join and carry on from that view.
func silence(w *world) (string, func()) {
	wave(w)
	w.ambush = func(author *process, _ *sealedview.View) {
		m := author.machine
		lease := w.plan.params.Lease
		end := w.part(func(i int) bool { return i == m })
		w.later(w.within(12*lease), endAll([]func(){end, w.cut(m, toStore)}))
		w.later(w.within(2*lease), func() { wave(w) })
		w.note(note{what: noteFault, proc: -1, text: fmt.Sprintf("machine %c is isolated from the other machines and the store", 'a'+m)})
	}
	return "ambush set: the next node to change the view will be isolated", nil
}

// fork sets an ambush that creates two successors of one view, each with a different
// joiner. One member misses the first join. While it still has a lease, the store rolls
// back and the member admits the second joiner. Every node except the first joiner then
// sees the second fork.
func fork(w *world) (string, func()) {
	p, first := w.randomProcess(), w.idle()
	if p == nil || first < 0 || !p.serves(w.now) || !slices.Contains(p.node.View().Monitors(), p.self.ID) {
		return "", nil
	}
	w.push(event{at: w.now, kind: start, from: int32(first)})
	end := sync.OnceFunc(endAll([]func(){w.cut(p.machine, first), w.cut(first, p.machine)}))
	w.later(2*w.plan.params.Lease, end)
	w.ambush = func(author *process, v *sealedview.View) {
		second := w.idle()
		if p == author || !p.serves(w.now) || !v.Has(p.self.ID) || second < 0 {
			return
		}
		there := w.cut(p.machine, toStore)
		end := sync.OnceFunc(w.part(func(m int) bool { return m == p.machine || m == second }))
		w.later(2*w.plan.params.Lease, end)
		w.later(4*(w.plan.latency+w.plan.storeLatency)+w.within(w.plan.params.Lease/4), func() {
			there()
			w.forked(p, v, second, end)
		})
		w.note(note{what: noteFault, proc: -1, text: fmt.Sprintf("%s is prevented from seeing the change", p.self.ID)})
	}
	return "ambush set: the view will fork", end
}

// forked is the second phase of fork, after every member but p has installed v. Those
// members see the rolled-back store slightly later than p.
func (w *world) forked(p *process, v *sealedview.View, second int, end func()) {
	if !w.mayRewind() {
		return
	}
	w.rewind(fmt.Sprintf("only %s missed the lost view", p.self.ID))
	var ends []func()
	for _, q := range w.running {
		if q != nil && q != p && v.Has(q.self.ID) {
			ends = append(ends, w.cut(q.machine, toStore))
		}
	}
	again := sync.OnceFunc(endAll(ends))
	w.later(w.plan.params.Settle/2, again)
	w.push(event{at: w.now, kind: start, from: int32(second)})
	w.ambush = func(_ *process, u *sealedview.View) {
		end()
		again()
		w.isolateLosers(v, u)
	}
}

// idle returns a machine with no running process, or -1.
func (w *world) idle() int { return slices.Index(w.running[:], nil) }

// isolateLosers isolates the members of v that are not in u.
func (w *world) isolateLosers(v, u *sealedview.View) {
	var ends []func()
	for i := range v.Members {
		if id := v.Members[i].ID; !u.Has(id) {
			m := w.byID[id].machine
			ends = append(ends, w.part(func(i int) bool { return i == m }), w.cut(m, toStore))
			w.note(note{what: noteFault, proc: -1, text: fmt.Sprintf("machine %c is isolated from the other machines "+
				"and the store", 'a'+m)})
		}
	}
	w.later(w.within(4*w.plan.params.Lease)+time.Millisecond, endAll(ends))
}
