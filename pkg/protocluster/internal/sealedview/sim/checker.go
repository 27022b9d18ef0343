package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// checker checks the guarantees using real time and global state. It stops the run at the
// first violation.
type checker struct {
	tokens   []token // each identity's last fencing token
	served   []time.Duration
	epochs   map[int32]uint64                   // each process's installed epoch
	made     map[sealedview.Stamp]time.Duration // when each view was written
	views    map[sealedview.Stamp]*sealedview.View
	excluded map[string]time.Duration // when the stored record first excluded each member
	promises map[pair]promise
	override time.Duration // when the pending intent was written, or never
	fault    string
}

// token is a fencing token.
type token struct{ epoch, counter uint64 }

// pair identifies a voter and a member by process number.
type pair struct{ voter, member int32 }

// promise is a voter's latest grant to a member.
type promise struct {
	until time.Duration // on the voter's clock
	made  time.Duration
}

const never = time.Duration(-1 << 61)

func newChecker(identities int) checker {
	r := checker{
		tokens: make([]token, identities), served: make([]time.Duration, identities),
		epochs: make(map[int32]uint64), made: make(map[sealedview.Stamp]time.Duration),
		views: make(map[sealedview.Stamp]*sealedview.View), excluded: make(map[string]time.Duration),
		promises: make(map[pair]promise), override: never,
	}
	for k := range r.served {
		r.served[k] = never
	}
	return r
}

func (w *world) fail(format string, args ...any) {
	if w.checker.fault == "" {
		w.checker.fault = fmt.Sprintf(format, args...)
	}
}

// installed checks that a member's epochs increase, that it remembers its grants, and
// that the view came from the store.
func (r *checker) installed(w *world, p *process, v *sealedview.View) {
	if v.Epoch <= r.epochs[p.id] {
		w.fail("%s installed epoch %d after %d", p.self.ID, v.Epoch, r.epochs[p.id])
	}
	r.epochs[p.id] = v.Epoch
	for _, q := range w.running {
		if q != nil {
			r.promised(w, p, q)
		}
	}
	if _, ok := r.made[v.Stamp]; !ok {
		w.fail("%s installed a view that was never in the store: %s", p.self.ID, viewText(v))
	}
}

// stepped checks that a node that has regained its lease does not duplicate an activation
// elsewhere.
func (r *checker) stepped(w *world, p *process, local time.Duration) {
	until := p.node.Until()
	had, has := local < p.until, local < until
	if had != has {
		w.note(note{what: noteLease, proc: p.id, flag: has})
	}
	w.trackLease(p, has)
	p.until = until
	if had || !has || p.host.held == 0 {
		return
	}
	for k := range r.tokens {
		if p.host.held&(1<<k) != 0 {
			r.activated(w, p, k)
		}
	}
}

// activated checks P1. Any other process that holds the identity and has a lease could
// dispatch to it, even if that process is paused.
func (r *checker) activated(w *world, p *process, k int) {
	for _, q := range w.running {
		if q != nil && q != p && q.host.held&(1<<k) != 0 && q.serves(w.now) {
			w.fail("identity %d has two activations: on %s in %s and on %s in %s", k,
				p.self.ID, stampText(p.host.view.Stamp), q.self.ID, stampText(q.host.view.Stamp))
		}
	}
}

// dispatched checks P3: each identity's fencing tokens strictly increase.
func (r *checker) dispatched(w *world, p *process, k int, t token) {
	last := r.tokens[k]
	if w.store.back && (w.plan.wrongWallClocks || w.plan.stoppedWallClock) {
		last = token{} // after a rollback, only accurate wall clocks keep epochs increasing
	}
	if t.epoch < last.epoch || t.epoch == last.epoch && t.counter <= last.counter {
		w.fail("identity %d on %s got token %d.%d after %d.%d", k, p.self.ID, t.epoch, t.counter, last.epoch, last.counter)
	}
	r.tokens[k], r.served[k] = t, w.now
}

// promised records p's grant to member and checks that it has not been shortened.
func (r *checker) promised(w *world, p, member *process) {
	key := pair{p.id, member.id}
	until, _ := p.node.Promise(member.self.ID)
	last := r.promises[key]
	switch {
	case until < last.until && last.until > p.clock.local(w.now):
		w.fail("%s forgot its grant to %s, which had %v left", p.self.ID, member.self.ID, last.until-p.clock.local(w.now))
	case until != last.until:
		r.promises[key] = promise{until, w.now}
	}
}

// writes checks a write that the store is about to apply.
func (r *checker) writes(w *world, o *operation) {
	now, v := w.store.view, o.write
	if now != nil && v.Stamp == now.Stamp {
		r.amends(w, v)
		return
	}
	if now != nil && v.Epoch <= now.Epoch && !w.store.back {
		w.fail("%s wrote epoch %d after %d", o.proc.self.ID, v.Epoch, now.Epoch)
	}
	if now != nil && !w.store.back {
		r.changes(w, now, v)
	}
	r.made[v.Stamp], r.views[v.Stamp] = w.now, v
	clear(r.excluded)
	r.override = never
}

// amends records new exclusions and overrides within the same view.
func (r *checker) amends(w *world, v *sealedview.View) {
	for _, id := range v.Excluded {
		if _, ok := r.excluded[id]; !ok {
			r.excluded[id] = w.now
		}
	}
	switch {
	case v.Override == "":
		r.override = never
	case r.override == never || v.Override != w.store.view.Override:
		r.override = w.now
	}
}

// changes checks rules R1 to R4 for each member that a new view removes, using the
// voters' actual state.
func (r *checker) changes(w *world, now, v *sealedview.View) {
	if v.Before != now.Stamp {
		w.fail("R4: %s replaces %s", viewText(v), viewText(now))
	}
	for i := range now.Members {
		m := &now.Members[i]
		p := w.byID[m.ID]
		switch {
		case v.Has(m.ID) || removedAsExited(v, m.ID):
		case v.Forced:
			if r.override == never || w.now-r.override < w.plan.params.Store {
				w.fail("an override removed %s after only %v", m.ID, w.now-r.override)
			}
		case m.State == sealedview.Leaving && p.host.drained:
			if p.host.held != 0 {
				w.fail("%s left while holding identities %b", m.ID, p.host.held)
			}
		default:
			r.removes(w, now, p)
		}
		if !v.Has(m.ID) && p.serves(w.now) {
			w.fail("%s removes %s, which has a lease", viewText(v), m.ID)
		}
	}
}

func (r *checker) removes(w *world, v *sealedview.View, target *process) {
	voted := 0
	for _, id := range v.Voters() {
		if id == sealedview.StoreVoter {
			if since, ok := r.excluded[target.self.ID]; ok && w.now-since >= w.plan.params.Lease {
				voted++
			}
			continue
		}
		g := w.byID[id]
		// A clock that was suspended underestimates the elapsed time.
		until, excluded := g.node.Promise(target.self.ID)
		over := until <= g.clock.local(w.now) || w.now-r.promises[pair{g.id, target.id}].made >= w.plan.params.Lease
		if g != target && excluded && g.node.View().Stamp == v.Stamp && over {
			voted++
		}
	}
	if voted < sealedview.Quorum(len(v.Voters())) {
		w.fail("R1: %s was removed from %s by only %d voters", target.self.ID, viewText(v), voted)
	}
	since := w.now - r.made[v.Stamp]
	if v.Before.Epoch != 0 && since < w.plan.params.Lease {
		w.fail("R3: %s was removed from %s after only %v", target.self.ID, viewText(v), since)
	}
	moved := 0
	for _, id := range v.Previous {
		if id == sealedview.StoreVoter || r.epochs[w.byID[id].id] >= v.Epoch || w.byID[id].node.Evicted() || w.byID[id].dead {
			moved++
		}
	}
	if len(v.Previous) > 0 && moved < sealedview.Quorum(len(v.Previous)) && since < w.plan.params.Store {
		w.fail("R2: %s was removed from %s, but only "+
			"%d of %v have left the previous view", target.self.ID, viewText(v), moved, v.Previous)
	}
}

// serving returns the identities that some process can serve now.
func (r *checker) serving(w *world) identities {
	var all identities
	for _, p := range w.running {
		if p != nil && p.serves(w.now) {
			all |= p.host.held
		}
	}
	return all
}

// unserved returns the identities that no process serves.
func (r *checker) unserved(w *world) []int {
	serving := r.serving(w)
	var missing []int
	for k := range r.tokens {
		if serving&(1<<k) == 0 {
			missing = append(missing, k)
		}
	}
	return slices.Clip(missing)
}
