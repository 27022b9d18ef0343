package sim

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// checker checks the guarantees using real time and global state. It stops the run at the
// first violation.
type checker struct {
	*scheduler
	plan  *plan
	procs *processes
	trace *trace

	tokens     []token                            // each identity's last fencing token
	reached    []time.Duration                    // when each identity was last served
	epochs     map[int32]uint64                   // each process's installed epoch
	made       map[sealedview.Stamp]time.Duration // when each view was written
	excluded   map[string]time.Duration           // when the stored record first excluded each member
	promises   map[pair]promise
	override   time.Duration // when the pending intent was written, or never
	rolledBack bool          // the store has lost writes
	fault      string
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

func newChecker(s *scheduler, p *plan, procs *processes, t *trace) *checker {
	return &checker{
		scheduler: s, plan: p, procs: procs, trace: t,
		tokens: make([]token, p.identities), reached: make([]time.Duration, p.identities),
		epochs: make(map[int32]uint64), made: make(map[sealedview.Stamp]time.Duration),
		excluded: make(map[string]time.Duration), promises: make(map[pair]promise), override: never,
	}
}

func (c *checker) fail(format string, args ...any) {
	if c.fault == "" {
		c.fault = fmt.Sprintf(format, args...)
	}
}

// installed checks that a member's epochs increase, that it remembers its grants, and
// that the view came from the store.
func (c *checker) installed(p *process, v *sealedview.View) {
	if v.Epoch <= c.epochs[p.id] {
		c.fail("%s installed epoch %d after %d", p.self.ID, v.Epoch, c.epochs[p.id])
	}
	c.epochs[p.id] = v.Epoch
	for _, q := range c.procs.running {
		if q != nil {
			c.promised(p, q)
		}
	}
	if _, ok := c.made[v.Stamp]; !ok {
		c.fail("%s installed a view that was never in the store: %s", p.self.ID, viewText(v))
	}
}

// stepped checks that a node that has regained its lease does not duplicate an activation
// elsewhere.
func (c *checker) stepped(p *process, local time.Duration) {
	until := p.node.Until()
	had, has := local < p.until, local < until
	if had != has {
		c.trace.add(note{what: noteLease, proc: p.id, flag: has})
	}
	c.trackLease(p, p.node.Leased(local))
	p.until = until
	if had || !has || p.host.active == 0 {
		return
	}
	for k := range c.tokens {
		if p.host.active.has(k) {
			c.activated(p, k)
		}
	}
}

// activated checks P1. Any other process that holds the identity and has a lease could
// dispatch to it, even if that process is paused.
func (c *checker) activated(p *process, k int) {
	for _, q := range c.procs.running {
		if q != nil && q != p && q.host.active.has(k) && q.serves(c.now) {
			c.fail("identity %d has two activations: on %s in %s and on %s in %s", k,
				p.self.ID, stampText(p.host.view.Stamp), q.self.ID, stampText(q.host.view.Stamp))
		}
	}
}

// dispatched checks P3: each identity's fencing tokens strictly increase.
func (c *checker) dispatched(p *process, k int, t token) {
	last := c.tokens[k]
	if c.rolledBack && (c.plan.wrongWallClocks || c.plan.stoppedWallClock) {
		last = token{} // after a rollback, only accurate wall clocks keep epochs increasing
	}
	if t.epoch < last.epoch || t.epoch == last.epoch && t.counter <= last.counter {
		c.fail("identity %d on %s got token %d.%d after %d.%d", k, p.self.ID, t.epoch, t.counter, last.epoch, last.counter)
	}
	c.tokens[k] = t
}

// promised records p's grant to member and checks that it has not been shortened.
func (c *checker) promised(p, member *process) {
	key := pair{p.id, member.id}
	until, _ := p.node.Promise(member.self.ID)
	last := c.promises[key]
	switch {
	case until < last.until && last.until > p.clock.local(c.now):
		c.fail("%s forgot its grant to %s, which had %v left", p.self.ID, member.self.ID, last.until-p.clock.local(c.now))
	case until != last.until:
		c.promises[key] = promise{until, c.now}
	}
}

// writes checks a write that the store is about to apply.
func (c *checker) writes(author *process, stored, v *sealedview.View) {
	if stored != nil && v.Stamp == stored.Stamp {
		c.amends(stored, v)
		return
	}
	if stored != nil && v.Epoch <= stored.Epoch && !c.rolledBack {
		c.fail("%s wrote epoch %d after %d", author.self.ID, v.Epoch, stored.Epoch)
	}
	if stored != nil && !c.rolledBack {
		c.changes(stored, v)
	}
	c.made[v.Stamp] = c.now
	clear(c.excluded)
	c.override = never
}

// amends records new exclusions and overrides within the same view.
func (c *checker) amends(stored, v *sealedview.View) {
	for _, id := range v.Excluded {
		if _, ok := c.excluded[id]; !ok {
			c.excluded[id] = c.now
		}
	}
	switch {
	case v.Override == "":
		c.override = never
	case c.override == never || v.Override != stored.Override:
		c.override = c.now
	}
}

// changes checks rules R1 to R4 for each member that a new view removes, using the
// voters' actual state.
func (c *checker) changes(stored, v *sealedview.View) {
	if v.Before != stored.Stamp {
		c.fail("R4: %s replaces %s", viewText(v), viewText(stored))
	}
	for i := range stored.Members {
		m := &stored.Members[i]
		p := c.procs.byID[m.ID]
		switch {
		case v.Has(m.ID) || removedAsExited(v, m.ID):
		case v.Forced:
			if c.override == never || c.now-c.override < c.plan.params.Store {
				c.fail("an override removed %s after only %v", m.ID, c.now-c.override)
			}
		case m.State == sealedview.Leaving && p.host.drained:
			if p.host.active != 0 {
				c.fail("%s left while holding identities %b", m.ID, p.host.active)
			}
		default:
			c.removes(stored, p)
		}
		if !v.Has(m.ID) && p.serves(c.now) {
			c.fail("%s removes %s, which has a lease", viewText(v), m.ID)
		}
	}
}

func (c *checker) removes(v *sealedview.View, target *process) {
	voted := 0
	for _, id := range v.Voters() {
		if id == sealedview.StoreVoter {
			if since, ok := c.excluded[target.self.ID]; ok && c.now-since >= c.plan.params.Lease {
				voted++
			}
			continue
		}
		g := c.procs.byID[id]
		// A clock that was suspended underestimates the elapsed time.
		until, excluded := g.node.Promise(target.self.ID)
		over := until <= g.clock.local(c.now) || c.now-c.promises[pair{g.id, target.id}].made >= c.plan.params.Lease
		if g != target && excluded && g.node.View().Stamp == v.Stamp && over {
			voted++
		}
	}
	if voted < sealedview.Quorum(len(v.Voters())) {
		c.fail("R1: %s was removed from %s by only %d voters", target.self.ID, viewText(v), voted)
	}
	since := c.now - c.made[v.Stamp]
	if v.Before.Epoch != 0 && since < c.plan.params.Lease {
		c.fail("R3: %s was removed from %s after only %v", target.self.ID, viewText(v), since)
	}
	moved := 0
	for _, id := range v.Previous {
		if p := c.procs.byID[id]; id == sealedview.StoreVoter || c.epochs[p.id] >= v.Epoch || p.node.Evicted() || p.dead {
			moved++
		}
	}
	if len(v.Previous) > 0 && moved < sealedview.Quorum(len(v.Previous)) && since < c.plan.params.Store {
		c.fail("R2: %s was removed from %s, but only "+
			"%d of %v have left the previous view", target.self.ID, viewText(v), moved, v.Previous)
	}
}

// trackLease records whether p has a lease after a step. Without faults, a member must
// regain its lease in a new view within one or two renewals, or three if views change
// back to back.
func (c *checker) trackLease(p *process, leased bool) {
	switch {
	case leased:
		if c.plan.faultFree() && p.without > 0 && c.now-p.without > c.plan.params.Lease*7/10 {
			c.fail("%s had no lease for %v in a run without faults", p.self.ID, c.now-p.without)
		}
		p.without = 0
	case p.leased:
		p.without = c.now
	}
	p.leased = leased
}

// checkAvailability checks that no identity has been unavailable for long. Without faults, a
// handoff takes about half a second.
func (c *checker) checkAvailability() {
	if !c.plan.faultFree() {
		return
	}
	serving := c.procs.serving(c.now)
	for k, since := range c.reached {
		if serving&(1<<k) != 0 {
			c.reached[k] = c.now
		} else if since > 0 && c.now-since > c.plan.params.Lease*3/2 {
			c.fail("identity %d was unavailable for %v in a run without faults", k, c.now-since)
		}
	}
}
