package failover_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	"github.com/protocluster/workshop/exercises_test/internal/sim"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// node is one incarnation of a member. It plays the role of the code that calls a
// failover.Gate.
type node struct {
	w           *world
	proc        *sim.Process
	id          string // n1, or n1.2 after a restart
	incarnation int
	gate        *failover.Gate
	view        *cluster.View // nil until the first view arrives
	lease       failover.Lease
	lastSeen    uint64                           // the latest epoch seen
	active      map[cluster.Identity]*activation // local activations
	cache       map[cluster.Identity]string      // member ID for each remote activation
	waits       map[cluster.Identity]time.Time   // when the gate's latest wait for each identity ends
	over        bool                             // removed from the view; the process rejoins under a new ID
}

// activation holds an in-memory copy of an account's database row.
type activation struct{ deposits []int }

// errRejected is a retryable rejection that doesn't come from the gate.
var errRejected = fmt.Errorf("this member can't serve the request now: %w", actor.ErrNotDelivered)

func (w *world) begin(proc *sim.Process, incarnation int) *node {
	n := &node{
		w: w, proc: proc, id: proc.Name, incarnation: incarnation, gate: failover.New(owner, term),
		active: make(map[cluster.Identity]*activation), cache: make(map[cluster.Identity]string),
		waits: make(map[cluster.Identity]time.Time),
	}
	if incarnation > 1 {
		n.id = fmt.Sprint(proc.Name, ".", incarnation)
	}
	w.nodes = append(w.nodes, n)
	w.registry.join(n)
	return n
}

func (n *node) self() cluster.Member {
	return cluster.Member{ID: n.id, Address: n.proc.Name + ":8080", Kinds: []string{"user"}, Status: cluster.Up}
}

// beats renews the lease now and then once per beat.
func (n *node) beats() {
	if n.over {
		return
	}
	n.ask()
	n.proc.After(beat, n.beats)
}

// ask requests a lease. The lease duration is measured from this moment.
func (n *node) ask() {
	sent := time.Now()
	n.proc.Send(n.w.registry.proc, func() {
		view := n.w.registry.asked(n.id)
		n.w.registry.proc.Send(n.proc, func() { n.handleView(view, sent) })
	})
}

// handleView handles the registry's response.
func (n *node) handleView(view *cluster.View, sent time.Time) {
	if n.over || n.view != nil && view.Epoch < n.view.Epoch {
		return
	}
	if _, member := view.Member(n.id); !member {
		n.end()
		return
	}
	n.lastSeen = max(n.lastSeen, view.Epoch)
	n.lease = failover.Lease{Epoch: view.Epoch, Until: sent.Add(term)}
	n.w.s.Draw(trace.Event{Kind: trace.Lease, Lane: n.proc.Name, Until: n.w.since(n.lease.Until)})
	if n.view == nil || view.Epoch > n.view.Epoch {
		n.install(view)
	}
}

// install switches to a new view.
func (n *node) install(view *cluster.View) {
	var names []string
	for _, m := range view.Members {
		names = append(names, m.ID)
	}
	n.w.s.Note(n.proc.Name, "sees %s", strings.Join(names, " "))
	n.view = view
	for _, m := range n.gate.Change(time.Now(), view) {
		for id, member := range n.cache {
			if member == m.ID {
				delete(n.cache, id)
			}
		}
	}
	for _, a := range n.w.accounts {
		if n.owns(a.id) != nil {
			n.stop(a.id)
		}
	}
}

// end shuts down a member that was removed from the view. Its process rejoins as a new
// member.
func (n *node) end() {
	n.w.s.Note(n.proc.Name, "learns it was removed")
	n.over = true
	clear(n.active)
	n.proc.After(beat, func() { n.w.begin(n.proc, n.incarnation+1).beats() })
}

func (n *node) stop(id cluster.Identity) {
	if n.active[id] != nil {
		n.w.s.Note(n.proc.Name, "stops %s", id)
		delete(n.active, id)
	}
}

// owns returns nil if the view assigns id to n.
func (n *node) owns(id cluster.Identity) error {
	o, err := owner(id, n.view.Members)
	if err == nil && o.ID != n.id {
		err = &cluster.MovedError{ID: id, Owner: o, Epoch: n.view.Epoch}
	}
	return err
}

// acts reports whether MayActivate currently allows n to act.
func (n *node) acts() bool { return failover.MayActivate(time.Now(), n.lease, n.lastSeen) }

// leased reports whether n really holds a valid lease, regardless of MayActivate.
func (n *node) leased() bool { return n.lease.Epoch == n.lastSeen && time.Now().Before(n.lease.Until) }

// request forwards a deposit to the account's member. It calls done with the outcome,
// unless a message is lost.
func (n *node) request(id cluster.Identity, deposit int, done func(error)) {
	if n.over || n.view == nil {
		done(errRejected)
		return
	}
	target := n.cache[id]
	if target == "" {
		o, err := owner(id, n.view.Members)
		if err != nil {
			done(err)
			return
		}
		target = o.ID
	}
	to, epoch := n.w.node(target), n.lastSeen
	n.proc.SendLabeled(to.proc, requestLabel(id, deposit), func() {
		to.serve(id, deposit, epoch, func(err error) {
			to.proc.SendLabeled(n.proc, replyLabel(id, deposit, err), func() {
				if n.cache[id] = target; err != nil {
					delete(n.cache, id)
				}
				done(err)
			})
		})
	})
}

// serve applies a deposit, activating the account if necessary. It calls done once the
// deposit is stored or rejected.
func (n *node) serve(id cluster.Identity, deposit int, epoch uint64, done func(error)) {
	n.lastSeen = max(n.lastSeen, epoch)
	switch {
	case n.over || n.view == nil || !n.acts():
		done(errRejected)
	case n.active[id] != nil:
		n.act(id, deposit)
		done(nil)
	case n.owns(id) != nil:
		done(n.owns(id))
	case n.admit(id) != nil:
		done(n.admit(id))
	default:
		n.handOff(id, func() {
			if n.start(id); n.active[id] == nil {
				done(errRejected)
				return
			}
			n.act(id, deposit)
			done(nil)
		})
	}
}

// admit calls Admit, checks that any error is retryable, and notes the wait.
func (n *node) admit(id cluster.Identity) error {
	err := n.gate.Admit(time.Now(), n.lease, id)
	if err == nil {
		return nil
	}
	rejected, ok := errors.AsType[*actor.RejectedError](err)
	if !ok || !errors.Is(err, actor.ErrNotDelivered) || rejected.RetryAfter <= 0 {
		n.w.s.Need(err, story.Failure{
			Misconception: "an-error-is-an-error",
			Happened:      fmt.Sprintf("%s rejected the activation of %s with an error that doesn't show whether or when to retry.", n.id, id),
			Got:           fmt.Sprintf("%T: %v", err, err), Want: "an *actor.RejectedError matching actor.ErrNotDelivered, with RetryAfter",
			Lesson: "Nothing was executed, so a retry is safe. Unless the error shows that, the caller has to give up.",
			Read:   "retryable-errors",
		})
	}
	if until := time.Now().Add(rejected.RetryAfter); !until.Equal(n.waits[id]) { // the trace shows each wait once
		n.waits[id] = until
		n.w.s.Note(n.proc.Name, "gate rejects %s until %.3fs", id, n.w.since(until).Seconds())
	}
	return err
}

// handOff asks every other member to release id, and calls done once they all have. It
// has no timeout, because an unresponsive member is eventually removed from the view.
func (n *node) handOff(id cluster.Identity, done func()) {
	epoch, waits := n.view.Epoch, 1
	one := func() {
		if waits--; waits == 0 && n.view.Epoch == epoch {
			done()
		}
	}
	for _, m := range n.view.Members {
		if m.ID == n.id {
			continue
		}
		waits++
		o := n.w.node(m.ID)
		n.proc.SendLabeled(o.proc, sim.Label{Identity: id.String(), Text: "release"}, func() {
			newest := o.release(id, epoch)
			o.proc.SendLabeled(n.proc, sim.Label{Identity: id.String(), Text: "released"}, func() {
				n.lastSeen = max(n.lastSeen, newest)
				one()
			})
		})
	}
	n.proc.After(0, one)
}

// release stops id, which the view with the given epoch assigns to another member, and
// ensures that n never starts it under an older view. It returns the latest epoch that n
// has seen.
func (n *node) release(id cluster.Identity, epoch uint64) uint64 {
	if n.lastSeen = max(n.lastSeen, epoch); n.view != nil && epoch >= n.view.Epoch {
		n.stop(id)
	}
	return n.lastSeen
}

// start activates id if n is still allowed to.
func (n *node) start(id cluster.Identity) {
	if n.over || n.active[id] != nil || !n.acts() || n.owns(id) != nil || n.admit(id) != nil {
		return
	}
	n.w.s.Note(n.proc.Name, "starts %s, lease until %.3fs", id, n.w.since(n.lease.Until).Seconds())
	n.w.checkExclusive(n, id)
	n.active[id] = &activation{deposits: slices.Clone(n.w.database[id])}
}

// act applies a deposit and writes the activation's entire state to the database.
func (n *node) act(id cluster.Identity, deposit int) {
	n.w.checkExclusive(n, id)
	a := n.active[id]
	a.deposits = append(a.deposits, deposit)
	n.w.database[id] = slices.Clone(a.deposits)
}
