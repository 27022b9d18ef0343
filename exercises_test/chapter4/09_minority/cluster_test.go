package minority_test

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	minority "github.com/protocluster/workshop/chapters/chapter4/09_minority"
	"github.com/protocluster/workshop/exercises_test/internal/sim"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const (
	beat       = term / 4                // interval between a member's heartbeats
	settled    = term + 3*beat           // time for a connected cluster to serve every identity
	minTimeout = 400 * time.Millisecond  // shortest failure-detection timeout
	maxTimeout = 1200 * time.Millisecond // longest failure-detection timeout
)

// world simulates a cluster with no registry. Each member builds its own view from
// heartbeats and, while it holds a lease, hosts the identities that its view assigns to
// it.
type world struct {
	*sim.Sim
	s     *story.Story
	nodes []*node // n1, n2 and so on
	ids   []cluster.Identity
	acts  map[cluster.Identity][]time.Duration // times at which each identity was active

	twice           string // describes a duplicate activation
	allowDuplicates bool   // duplicate activations are expected
}

// node is one member. It plays the role of the code that calls a minority.Quorum.
type node struct {
	w              *world
	proc           *sim.Process
	id             string
	quorum         *minority.Quorum
	failureTimeout time.Duration
	view           *cluster.View
	changed        time.Time            // time of the last view change
	lastSeen       map[string]time.Time // time of the last message from each member, by ID
	active         map[cluster.Identity]bool
	moving         map[cluster.Identity]bool // identities that are about to start
	leaseless      bool                      // had no lease at the last check
}

func newWorld(s *story.Story, r *rand.Rand, members int) *world {
	w := &world{Sim: sim.New(r), s: s, acts: make(map[cluster.Identity][]time.Duration)}
	w.Draw = s.Draw
	for i := range 4 {
		w.ids = append(w.ids, cluster.Identity{Kind: "user", Identity: fmt.Sprint(i + 1)})
	}
	var names []string
	for i := range members {
		names = append(names, fmt.Sprint("n", i+1))
	}
	for i, id := range names {
		n := &node{
			w: w, proc: w.Process(id), id: id, quorum: minority.New(id, term), changed: time.Now(), leaseless: true,
			failureTimeout: minTimeout + time.Duration(r.Int64N(int64(maxTimeout-minTimeout))), view: view(1, strings.Join(names, ", ")),
			lastSeen: make(map[string]time.Time), active: make(map[cluster.Identity]bool), moving: make(map[cluster.Identity]bool),
		}
		for _, other := range names {
			n.lastSeen[other] = time.Now()
		}
		n.quorum.Change(time.Now(), n.view)
		w.nodes = append(w.nodes, n)
		n.proc.After(time.Duration(i+1)*7*time.Millisecond, n.beats)
	}
	return w
}

// beats runs the member's periodic work and schedules the next run.
func (n *node) beats() {
	n.proc.After(beat, n.beats)
	n.look()
	n.lapse()
	for _, o := range n.w.nodes {
		if o != n {
			n.ask(o)
		}
	}
	for _, id := range n.w.ids {
		switch {
		case n.active[id]:
			n.w.checkExclusive(n, id)
			n.w.acts[id] = append(n.w.acts[id], n.w.Since())
		case n.mayStart(id):
			n.start(id)
		}
	}
}

// look removes the members that have timed out from n's view.
func (n *node) look() {
	up := slices.DeleteFunc(slices.Clone(n.view.Members), func(m cluster.Member) bool {
		return m.ID != n.id && time.Since(n.lastSeen[m.ID]) > n.failureTimeout
	})
	if len(up) < len(n.view.Members) {
		n.install(up)
	}
}

// markSeen records a message from o, and adds o back to the view if necessary.
func (n *node) markSeen(o *node) {
	n.lastSeen[o.id] = time.Now()
	if m, ok := o.view.Member(o.id); ok {
		if _, known := n.view.Member(o.id); !known {
			n.install(append(slices.Clone(n.view.Members), m))
		}
	}
}

// install switches to a new view.
func (n *node) install(members []cluster.Member) {
	slices.SortFunc(members, func(a, b cluster.Member) int { return strings.Compare(a.ID, b.ID) })
	n.view = &cluster.View{Epoch: n.view.Epoch + 1, Members: members}
	n.changed = time.Now()
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = m.ID
	}
	n.w.s.Note(n.id, "sees %s", strings.Join(names, " "))
	n.quorum.Change(time.Now(), n.view)
	n.drawLease()
	for _, id := range n.w.ids {
		if !n.owns(id) {
			n.stop(id)
		}
	}
}

// ask sends o a lease request, which o always grants.
func (n *node) ask(o *node) {
	sent := time.Now()
	n.proc.Send(o.proc, func() {
		o.markSeen(n)
		o.proc.Send(n.proc, func() {
			n.markSeen(o)
			n.w.s.Need(n.quorum.Granted(o.id, sent), story.Failure{
				Happened: fmt.Sprintf("Granted on %s rejected a vote from %s, which is up in its view.", n.id, o.id),
				Lesson:   "Accept votes from both current and proposed voters.", Read: "the-voting-set",
			})
			n.drawLease()
		})
	})
}

func (n *node) drawLease() {
	n.w.s.Draw(trace.Event{Kind: trace.Lease, Lane: n.id, Until: n.w.until(n)})
}

// leased reports whether n has a lease.
func (n *node) leased() bool { return time.Now().Before(n.quorum.Until(time.Now())) }

// lapse stops all activations if the lease has expired.
func (n *node) lapse() {
	n.drawLease()
	if leaseless := !n.leased(); leaseless != n.leaseless {
		n.leaseless = leaseless
		n.w.s.Note(n.id, "%s", map[bool]string{true: "loses its lease", false: "has a lease"}[leaseless])
	}
	if n.leaseless {
		clear(n.active)
	}
}

func (n *node) stop(id cluster.Identity) {
	if n.active[id] {
		n.w.s.Note(n.id, "stops %s", id)
		delete(n.active, id)
	}
}

// owns reports whether rendezvous hashing over n's view assigns id to n.
func (n *node) owns(id cluster.Identity) bool {
	var most uint64
	best := ""
	for _, m := range n.view.Members {
		h := fnv.New64a()
		fmt.Fprint(h, m.ID, " ", id)
		score := h.Sum64() * 0x9e3779b97f4a7c15
		if score ^= score >> 32; score > most {
			best, most = m.ID, score
		}
	}
	return best == n.id
}

// mayStart reports whether n considers it safe to start id. The leases of failed members
// expire one lease duration after the view changes.
func (n *node) mayStart(id cluster.Identity) bool {
	return n.owns(id) && !n.active[id] && n.leased() && time.Since(n.changed) >= term
}

// start activates id once every other member in the view has released it.
func (n *node) start(id cluster.Identity) {
	if n.moving[id] {
		return
	}
	n.moving[id] = true
	n.proc.After(beat/2, func() { delete(n.moving, id) }) // retry if a member doesn't respond
	epoch, waits := n.view.Epoch, len(n.view.Members)
	one := func() {
		if waits--; waits == 0 && n.view.Epoch == epoch && n.mayStart(id) {
			n.w.s.Note(n.id, "starts %s", id)
			n.w.checkExclusive(n, id)
			n.active[id] = true
			n.w.acts[id] = append(n.w.acts[id], n.w.Since())
		}
	}
	for _, m := range n.view.Members {
		o := n.w.node(m.ID)
		n.proc.SendLabeled(o.proc, sim.Label{Identity: id.String(), Text: "release"}, func() {
			if o != n {
				o.markSeen(n)
				o.stop(id)
			}
			o.proc.SendLabeled(n.proc, sim.Label{Identity: id.String(), Text: "released"}, one)
		})
	}
}

func (w *world) node(id string) *node {
	return w.nodes[slices.IndexFunc(w.nodes, func(n *node) bool { return n.id == id })]
}

// gap returns the longest interval between from and to in which id was not active.
func (w *world) gap(id cluster.Identity, from, to time.Duration) (longest time.Duration) {
	last := from
	for _, at := range w.acts[id] {
		if at > from && at < to {
			longest, last = max(longest, at-last), at
		}
	}
	return max(longest, to-last)
}
