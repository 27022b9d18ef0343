package minority_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Start reading here. Leases last 1s, and n3 is cut off from n1 and n2 for 2s.
func TestPartition_TwoOfThreeKeepServing(t *testing.T) {
	story.Seeds(t, 3, "n1 and n2 keep their leases, and n3 loses its own.", func(_ *testing.T, s *story.Story, r *rand.Rand) {
		w := newWorld(s, r, 3)
		w.begin()
		n1, n2, n3 := w.nodes[0], w.nodes[1], w.nodes[2]

		s.Note("", "partition: n1 n2 | n3")
		w.Cut("n1", "n3")
		w.Cut("n2", "n3")
		w.Run(w.Since() + 2*time.Second)

		if !n1.leased() || !n2.leased() {
			s.Fatal(story.Failure{Happened: "n1 and n2 are a majority, but don't both have a lease.", Read: "computing-the-lease"})
		}
		if n3.leased() {
			s.Fatal(story.Failure{Happened: "n3 has been alone for 2s, but still has a lease.", Read: "the-voting-set"})
		}
	})
}

// split is a network partition with two sides.
type split struct {
	w     *world
	sides [2][]*node
	from  time.Duration
}

// cut randomly partitions the live members into two non-empty sides.
func (w *world) cut(r *rand.Rand) *split {
	alive := slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return n.proc.Killed() })
	r.Shuffle(len(alive), func(i, j int) { alive[i], alive[j] = alive[j], alive[i] })
	k := 1 + r.IntN(len(alive)-1)
	p := &split{w: w, sides: [2][]*node{alive[:k], alive[k:]}, from: w.Since()}
	for _, a := range p.sides[0] {
		for _, b := range p.sides[1] {
			w.Cut(a.id, b.id)
		}
	}
	w.s.Note("", "partition: %s", p)
	return p
}

func (p *split) heal() {
	for _, a := range p.sides[0] {
		for _, b := range p.sides[1] {
			p.w.Heal(a.id, b.id)
		}
	}
	p.w.s.Note("", "healed")
}

func (p *split) String() string { return names(p.sides[0]) + " | " + names(p.sides[1]) }

func names(nodes []*node) string {
	ids := make([]string, len(nodes))
	for i, n := range nodes {
		ids[i] = n.id
	}
	slices.Sort(ids)
	return strings.Join(ids, " ")
}

// majority returns the larger side, or nil if the sides are equal.
func (p *split) majority() []*node {
	switch a, b := p.sides[0], p.sides[1]; {
	case len(a) > len(b):
		return a
	case len(b) > len(a):
		return b
	}
	return nil
}

// watch runs the simulation until end. It fails the test if a member of the majority
// loses its lease, or if any other member still has one after a lease duration.
func (p *split) watch(end time.Duration) {
	strong := p.majority()
	for p.w.Since() < end {
		p.w.Run(min(end, p.w.Since()+beat/5))
		lasted := p.w.Since() - p.from
		for _, n := range slices.Concat(p.sides[0], p.sides[1]) {
			switch leased := n.leased(); {
			case slices.Contains(strong, n) && !leased:
				p.w.s.Fatal(story.Failure{
					Misconception: "stops-on-one-missed-beat",
					Happened:      fmt.Sprintf("For %v, the cluster has been partitioned into %s. %s is in the majority but has no lease.", lasted, p, n.id),
					Got:           fmt.Sprint("a lease until ", p.w.until(n)), Want: "an uninterrupted lease",
					Lesson: "The larger side has a majority of all the voters, so it must keep serving.", Read: "computing-the-lease",
				})
			case !slices.Contains(strong, n) && leased && lasted > term:
				p.w.s.Fatal(story.Failure{
					Misconception: "majority-of-the-visible",
					Happened:      fmt.Sprintf("For %v, the cluster has been partitioned into %s. %s is not in the majority but still has a lease.", lasted, p, n.id),
					Got:           fmt.Sprint("a lease until ", p.w.until(n)), Want: "no lease, one lease duration after the partition",
					Lesson: "It can't tell whether the others are dead or just unreachable. If it keeps serving, both sides may serve (split brain).", Read: "the-voting-set",
				})
			}
		}
	}
}

// until returns the expiry time of n's lease, relative to the start of the simulation.
func (w *world) until(n *node) time.Duration {
	return max(0, w.Since()+time.Until(n.quorum.Until(time.Now()))).Round(time.Millisecond)
}

// checkExclusive checks the single-activation invariant. It fails the test if id, which is active
// on n, is also active on another member that holds a lease.
func (w *world) checkExclusive(n *node, id cluster.Identity) {
	for _, o := range w.nodes {
		if o != n && o.active[id] && o.leased() && !o.proc.Killed() {
			w.twice = fmt.Sprintf("%s was active on %s and on %s at the same time.", id, o.id, n.id)
		}
		if w.twice != "" && !w.allowDuplicates {
			w.s.Fatal(story.Failure{
				Misconception: "majority-of-the-visible", Happened: w.twice,
				Got: fmt.Sprintf("leases until %v and %v", w.until(o), w.until(n)), Want: "a lease on one side only",
				Lesson: "Any two majorities of the same voters overlap, so two disjoint sides can't both have one.", Read: "the-voting-set",
			})
		}
	}
}

// checkRecovered runs the simulation for the duration after, then checks that every live member
// has a lease and every identity is active.
func (w *world) checkRecovered(after time.Duration, misconception, happened string) {
	w.Run(w.Since() + after)
	for _, n := range w.nodes {
		if !n.proc.Killed() && !n.leased() {
			w.s.Fatal(story.Failure{
				Misconception: misconception, Happened: fmt.Sprintf("%s %s has no lease.", happened, n.id),
				Got: fmt.Sprint("a lease until ", w.until(n)), Want: "a valid lease",
				Lesson: "All live members can reach each other, so they must all get a lease, whatever happened earlier.", Read: "recovering-from-a-partition",
			})
		}
	}
	from := w.Since() - beat*2
	for _, id := range w.ids {
		if w.gap(id, from, w.Since()) > beat+beat/2 {
			w.s.Fatal(story.Failure{
				Misconception: misconception, Happened: fmt.Sprintf("%s %s is not active on any member.", happened, id),
				Lesson: "Its owner should hold a lease and be able to activate it.", Read: "recovering-from-a-partition",
			})
		}
	}
}

// begin runs the simulation until the new cluster serves every identity.
func (w *world) begin() {
	w.s.Need(w.nodes[0].quorum.Granted("n1", time.Now()), story.Failure{
		Happened: "Granted rejected n1's own vote.",
		Lesson:   "Granted must accept a vote from every voter, including the member itself.",
		Read:     "the-voting-set",
	})
	w.checkRecovered(settled, "", fmt.Sprintf("%d members have started and can reach each other.", len(w.nodes)))
}

func TestPartition_MinorityLosesLease(t *testing.T) {
	story.Seeds(t, 30, "In a partition, the minority loses its lease within one lease duration, and the majority never does.",
		func(_ *testing.T, s *story.Story, r *rand.Rand) {
			w := newWorld(s, r, 3+r.IntN(3))
			w.begin()
			p := w.cut(r)
			p.watch(w.Since() + 3*term)
		})
}

func TestPartition_ToleratesShortPause(t *testing.T) {
	story.Seeds(t, 30, "A pause shorter than the lease duration does not interrupt service.",
		func(_ *testing.T, s *story.Story, r *rand.Rand) {
			w := newWorld(s, r, 3+r.IntN(3))
			w.begin()
			n := w.nodes[r.IntN(len(w.nodes))]
			s.Note(n.id, "paused")
			n.proc.Pause()
			p := &split{w: w, sides: [2][]*node{slices.DeleteFunc(slices.Clone(w.nodes), func(o *node) bool { return o == n })}, from: w.Since()}
			w.At(w.Since()+minTimeout-beat/2, func() { s.Note(n.id, "resumes"); n.proc.Resume() })
			p.watch(w.Since() + 2*term)
			for _, id := range w.ids {
				if gap := w.gap(id, p.from, w.Since()); gap > minTimeout+beat {
					s.Fatal(story.Failure{
						Misconception: "stops-on-one-missed-beat",
						Happened:      fmt.Sprintf("%s was paused for %v, and %s was inactive for %v.", n.id, minTimeout-beat/2, id, gap),
						Lesson:        "The lease duration exists so that members can ride out brief interruptions.", Read: "computing-the-lease",
					})
				}
			}
		})
}

func TestPartition_NoSplitBrain(t *testing.T) {
	story.Seeds(t, 100, "Despite crashes, pauses and partitions, an identity is active on only one side, and the cluster recovers afterward.",
		func(_ *testing.T, s *story.Story, r *rand.Rand) {
			w := newWorld(s, r, 3+r.IntN(3))
			w.begin()
			if len(w.nodes) > 3 && r.IntN(2) == 0 {
				n := w.nodes[r.IntN(len(w.nodes))]
				s.Note(n.id, "killed")
				n.proc.Kill()
				w.checkRecovered(maxTimeout+settled, "the-first-electors-for-ever", n.id+" was killed.")
			}
			for range 1 + r.IntN(4)/3 {
				p := w.cut(r)
				if weak := p.sides[r.IntN(2)]; len(weak) == 1 {
					s.Note(weak[0].id, "paused")
					weak[0].proc.Pause()
				}
				p.watch(w.Since() + term + time.Duration(r.Int64N(int64(2*term))))
				p.heal()
				for _, n := range slices.Concat(p.sides[0], p.sides[1]) {
					if !n.proc.Running() {
						s.Note(n.id, "resumes")
						n.proc.Resume()
					}
				}
				w.checkRecovered(settled, "never-restarts", "The partition has healed.")
			}
		})
}

// Limitation: in a partial partition, one member can vote for both sides.
func TestLimitation_PartialPartition(t *testing.T) {
	story.Seeds(t, 10, "If two members can't reach each other but both can reach a third, both have a majority.",
		func(_ *testing.T, s *story.Story, r *rand.Rand) {
			w := newWorld(s, r, 3)
			w.begin()
			w.Cut("n1", "n3")
			s.Note("", "n1 and n3 are disconnected; n2 reaches both")
			w.allowDuplicates = true
			w.Run(w.Since() + maxTimeout + 2*term)

			s.Note("", "%s", cmp.Or(w.twice, "No identity was active twice."))
		})
}
