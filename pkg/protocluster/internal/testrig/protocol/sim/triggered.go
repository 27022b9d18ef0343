package sim

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// An triggeredFault is a fault that triggers on the next view change, after the write has been
// applied but before its author learns the result.
type triggeredFault func(author *process, v *sealedview.View)

// rewind sets a triggered fault that rolls the store back by one view and partitions the machines
// before all of them have seen the change.
func rewind(n *nemesis) (string, func()) {
	if n.rng.IntN(2) == 0 {
		wave(n)
	}
	n.store.triggered = func(*process, *sealedview.View) {
		n.later(n.within(4*(n.plan.latency+n.plan.storeLatency)), func() {
			if !n.mayRewind() {
				return
			}
			side := n.rng.Uint32()
			n.later(n.within(6*n.plan.params.Lease), n.net.partition(func(m int) bool { return side>>m&1 == 1 }))
			n.rewind(fmt.Sprintf("the machines are partitioned: %09b", side&(1<<maxMachines-1)))
		})
	}
	return "ambush set: the store will roll back", nil
}

func (n *nemesis) mayRewind() bool {
	h := n.store.history
	return len(h) >= 2 && n.now < n.plan.faultPhase && n.mayGoBack(h[len(h)-2])
}

// rewind rolls the store back by one view without notifying watchers.
func (n *nemesis) rewind(and string) {
	s := n.store
	s.unwatched = true
	s.restore(s.history[len(s.history)-2])
	s.unwatched = false
	n.trace.fault(fmt.Sprintf("the store rolls back to %s; %s", viewText(s.view), and))
}

// silence sets a triggered fault that isolates the author of a view change before it learns the
// result, while other nodes join and carry on from that view.
func silence(n *nemesis) (string, func()) {
	wave(n)
	n.store.triggered = func(author *process, _ *sealedview.View) {
		m := author.machine
		lease := n.plan.params.Lease
		end := n.net.partition(func(i int) bool { return i == m })
		n.later(n.within(12*lease), endAll([]func(){end, n.net.cut(m, toStore)}))
		n.later(n.within(2*lease), func() { wave(n) })
		n.trace.fault(fmt.Sprintf("machine %c is isolated from the other machines and the store", 'a'+m))
	}
	return "ambush set: the next node to change the view will be isolated", nil
}

// fork sets a triggered fault that creates two successors of one view, each with a different
// joiner. One member misses the first join. While it still has a lease, the store rolls
// back and the member admits the second joiner. Every node except the first joiner then
// sees the second fork.
func fork(n *nemesis) (string, func()) {
	p, first := n.procs.random(n.rng), n.procs.idle()
	if p == nil || first < 0 || !p.serves(n.now) || !slices.Contains(p.node.View().Monitors(), p.self.ID) {
		return "", nil
	}
	n.push(event{at: n.now, kind: start, from: int32(first)})
	end := sync.OnceFunc(endAll([]func(){n.net.cut(p.machine, first), n.net.cut(first, p.machine)}))
	n.later(2*n.plan.params.Lease, end)
	n.store.triggered = func(author *process, v *sealedview.View) {
		second := n.procs.idle()
		if p == author || !p.serves(n.now) || !v.Has(p.self.ID) || second < 0 {
			return
		}
		there := n.net.cut(p.machine, toStore)
		end := sync.OnceFunc(n.net.partition(func(m int) bool { return m == p.machine || m == second }))
		n.later(2*n.plan.params.Lease, end)
		n.later(4*(n.plan.latency+n.plan.storeLatency)+n.within(n.plan.params.Lease/4), func() {
			there()
			n.forked(p, v, second, end)
		})
		n.trace.fault(fmt.Sprintf("%s is prevented from seeing the change", p.self.ID))
	}
	return "ambush set: the view will fork", end
}

// forked is the second phase of fork, after every member but p has installed v. Those
// members see the rolled-back store slightly later than p.
func (n *nemesis) forked(p *process, v *sealedview.View, second int, end func()) {
	if !n.mayRewind() {
		return
	}
	n.rewind(fmt.Sprintf("only %s missed the lost view", p.self.ID))
	var ends []func()
	for _, q := range n.procs.running {
		if q != nil && q != p && v.Has(q.self.ID) {
			ends = append(ends, n.net.cut(q.machine, toStore))
		}
	}
	again := sync.OnceFunc(endAll(ends))
	n.later(n.plan.params.Settle/2, again)
	n.push(event{at: n.now, kind: start, from: int32(second)})
	n.store.triggered = func(_ *process, u *sealedview.View) {
		end()
		again()
		n.isolateLosers(v, u)
	}
}

// isolateLosers isolates the members of v that are not in u.
func (n *nemesis) isolateLosers(v, u *sealedview.View) {
	var ends []func()
	for i := range v.Members {
		if id := v.Members[i].ID; !u.Has(id) {
			m := n.procs.byID[id].machine
			ends = append(ends, n.net.partition(func(i int) bool { return i == m }), n.net.cut(m, toStore))
			n.trace.fault(fmt.Sprintf("machine %c is isolated from the other machines and the store", 'a'+m))
		}
	}
	n.later(n.within(4*n.plan.params.Lease)+time.Millisecond, endAll(ends))
}
