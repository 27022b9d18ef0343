package failover_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// checkExclusive checks the single-activation invariant when n is about to act for id. It fails
// the test if n has no valid lease, or if id is also active on another member that would
// let it act.
func (w *world) checkExclusive(n *node, id cluster.Identity) {
	if !n.leased() {
		w.unleased(n, id)
	}
	for _, o := range w.nodes {
		if o == n || o.active[id] == nil {
			continue
		}
		// Treat a killed process as if it were only paused, in which case it would act
		// until its lease expired.
		switch {
		case o.leased():
			w.early(n, o, id)
		case !o.proc.Killed() && o.acts():
			w.unleased(o, id)
		}
	}
}

// early reports that id is active on n while o still holds a lease.
func (w *world) early(n, o *node, id cluster.Identity) {
	until := w.since(o.lease.Until)
	w.s.Fatal(story.Failure{
		Misconception: "timeout-is-death",
		Happened:      fmt.Sprintf("%s was active on %s and on %s at the same time.", id, o.id, n.id),
		Got:           fmt.Sprintf("an activation on %s at %.3fs, %.3fs too early", n.id, w.Since().Seconds(), (until - w.Since()).Seconds()),
		Want:          fmt.Sprintf("none before %.3fs, when the lease of %s expires", until.Seconds(), o.id),
		Lesson: "A silent member may only be paused or partitioned, so no other member may activate its identities until its " +
			"lease has expired.",
		Read: "leases",
	})
}

// unleased reports that n would act for id without a valid lease.
func (w *world) unleased(n *node, id cluster.Identity) {
	f := story.Failure{
		Misconception: "same-epoch-is-enough",
		Happened:      fmt.Sprintf("%s would let %s act at %.3fs, but its lease expired at %.3fs.", n.id, id, w.Since().Seconds(), w.since(n.lease.Until).Seconds()),
		Lesson:        "A paused or partitioned member doesn't see newer epochs. Only its clock can show that the lease has expired.",
		Read:          "leases",
	}
	if n.lease.Epoch != n.lastSeen {
		f.Misconception = "time-is-enough"
		f.Happened = fmt.Sprintf("%s would let %s act under a lease for epoch %d, although it has seen epoch %d.", n.id, id, n.lease.Epoch, n.lastSeen)
		f.Lesson = "In the newer view, the member has released some identities. A lease for an old epoch must not let it reactivate them."
	}
	w.s.Fatal(f)
}

// since converts at to the time elapsed since the simulation started.
func (w *world) since(at time.Time) time.Duration { return time.Until(at) + w.Since() }

// checkDurable fails the test unless every acknowledged deposit is in the database.
func (w *world) checkDurable() {
	if lost := w.lost(); lost != "" {
		w.s.Fatal(story.Failure{
			Misconception: "timeout-is-death", Happened: lost,
			Lesson: "Two activations each have their own copy of the state. The last one to write overwrites the other's changes.",
			Read:   "leases",
		})
	}
}

// lost describes an acknowledged deposit that is missing from the database, if there is
// one.
func (w *world) lost() string {
	for _, a := range w.accounts {
		for _, k := range a.acked {
			if !slices.Contains(w.database[a.id], k.deposit) {
				return fmt.Sprintf("Deposit %d to %s was acknowledged at %.3fs but is not in the database.", k.deposit, a.id, k.at.Seconds())
			}
		}
	}
	return ""
}
