package failover_test

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/sim"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const (
	term           = 2 * time.Second        // lease duration
	beat           = term / 8               // interval between lease renewals
	failureTimeout = 600 * time.Millisecond // the registry's failure-detection timeout
	tick           = 100 * time.Millisecond // interval between checks for silent members
	startup        = term + beat            // time by which a new cluster is serving
)

// world simulates three member processes, the registry, a database, and
// clients that make deposits.
type world struct {
	*sim.Sim
	s        *story.Story
	registry *registry
	nodes    []*node // every node ever started
	client   *sim.Process
	accounts []*account
	database map[cluster.Identity][]int // deposit numbers, by account
}

// account is a client's record of one identity.
type account struct {
	id     cluster.Identity
	choice *rand.Rand
	last   int // number of the latest deposit
	acked  []ack
}

type ack struct {
	deposit int
	at      time.Duration
}

// newWorld returns a newly started cluster of n1, n2 and n3.
func newWorld(s *story.Story, r *rand.Rand, accounts int) *world {
	w := &world{Sim: sim.New(r), s: s, database: make(map[cluster.Identity][]int)}
	w.Draw = s.Draw
	w.client = w.Process("client")
	w.registry = newRegistry(w)
	for i, name := range []string{"n1", "n2", "n3"} {
		n := w.begin(w.Process(name), 1)
		n.proc.After(time.Duration(i+1)*time.Millisecond, n.beats)
	}
	for i := range accounts {
		a := &account{id: cluster.Identity{Kind: "user", Identity: fmt.Sprint(i + 1)}, choice: rand.New(rand.NewPCG(r.Uint64(), uint64(i)))}
		w.accounts = append(w.accounts, a)
		w.client.After(time.Duration(i+1)*17*time.Millisecond, func() { w.deposit(a) })
	}
	return w
}

// now returns the latest incarnation of the named process.
func (w *world) now(name string) *node {
	for _, n := range slices.Backward(w.nodes) {
		if n.proc.Name == name {
			return n
		}
	}
	return nil
}

// node returns the node with the given ID.
func (w *world) node(id string) *node {
	return w.nodes[slices.IndexFunc(w.nodes, func(n *node) bool { return n.id == id })]
}

// host returns the node on which an account is active, or nil.
func (w *world) host(a *account) *node {
	for _, n := range w.nodes {
		if n.active[a.id] != nil && n.proc.Running() {
			return n
		}
	}
	return nil
}

func (w *world) pause(name string, lasting time.Duration) {
	n := w.now(name)
	w.s.Note(name, "paused")
	n.proc.Pause()
	w.At(w.Since()+lasting, func() {
		w.s.Note(name, "resumes")
		n.proc.Resume()
	})
}

// kill kills a process and restarts it after the delay away.
func (w *world) kill(name string, away time.Duration) {
	n := w.now(name)
	w.s.Note(name, "killed")
	n.proc.Kill()
	w.At(w.Since()+away, func() {
		w.s.Note(name, "restarts")
		w.begin(w.Process(name), n.incarnation+1).beats()
	})
}

// cut temporarily partitions a process from the given others.
func (w *world) cut(name string, lasting time.Duration, from ...string) {
	w.s.Note(name, "cut off from %s", strings.Join(from, ", "))
	for _, other := range from {
		w.Cut(name, other)
	}
	w.At(w.Since()+lasting, func() {
		w.s.Note(name, "reconnected")
		for _, other := range from {
			w.Heal(name, other)
		}
	})
}

// nemesis schedules faults, which may overlap, on two of the three members. It returns
// the time at which the last fault ends.
func (w *world) nemesis(r *rand.Rand) (over time.Duration) {
	const longest = 3 * time.Second
	names := []string{"n1", "n2", "n3"}
	for _, i := range r.Perm(len(names))[:2] {
		name, at := names[i], startup+time.Duration(r.Int64N(int64(2*time.Second)))
		lasting := 200*time.Millisecond + time.Duration(r.Int64N(int64(longest-200*time.Millisecond)))
		others := slices.Delete(slices.Clone(names), i, i+1)
		over = max(over, at+lasting)
		switch r.IntN(5) {
		case 0:
			w.At(at, func() { w.kill(name, lasting) })
		case 1, 2:
			w.At(at, func() { w.pause(name, lasting) })
		case 3:
			w.At(at, func() { w.cut(name, lasting, "registry") })
		case 4:
			w.At(at, func() { w.cut(name, lasting, append(others, "registry")...) })
		}
	}
	return over
}

// registry grants the leases. It removes members that don't renew in time, so it may
// remove one that is still alive.
type registry struct {
	w        *world
	proc     *sim.Process
	view     *cluster.View
	lastSeen map[string]time.Time // time of each member's last renewal, by ID
}

func newRegistry(w *world) *registry {
	r := &registry{w: w, proc: w.Process("registry"), view: &cluster.View{}, lastSeen: make(map[string]time.Time)}
	r.proc.After(tick, r.look)
	return r
}

// join adds n to the view.
func (r *registry) join(n *node) {
	r.lastSeen[n.id] = time.Now()
	r.change(append(slices.Clone(r.view.Members), n.self()))
}

// look removes the members that have timed out.
func (r *registry) look() {
	r.proc.After(tick, r.look)
	stay := slices.DeleteFunc(slices.Clone(r.view.Members), func(m cluster.Member) bool { return time.Since(r.lastSeen[m.ID]) > failureTimeout })
	if len(stay) < len(r.view.Members) {
		r.change(stay)
	}
}

// change publishes a new view and prompts the members to fetch it.
func (r *registry) change(members []cluster.Member) {
	slices.SortFunc(members, func(a, b cluster.Member) int { return strings.Compare(a.ID, b.ID) })
	r.view = &cluster.View{Epoch: r.view.Epoch + 1, Members: members}
	r.w.Draw(trace.Event{Kind: trace.View, Lane: r.proc.Name, Text: fmt.Sprintf("publishes epoch %d: %s", r.view.Epoch, list(r.view))})
	for _, m := range members {
		n := r.w.node(m.ID)
		r.proc.Send(n.proc, n.ask)
	}
}

// asked handles a renewal. The returned view is also a lease if the member is in it.
func (r *registry) asked(id string) *cluster.View {
	if _, member := r.view.Member(id); member {
		r.lastSeen[id] = time.Now()
	}
	return r.view
}

// owner implements rendezvous hashing, as in Placement.
func owner(id cluster.Identity, members []cluster.Member) (best cluster.Member, err error) {
	var most uint64
	for _, m := range members {
		h := fnv.New64a()
		fmt.Fprint(h, m.ID, " ", id)
		score := h.Sum64() * 0x9e3779b97f4a7c15
		score ^= score >> 32
		if score *= 0x9e3779b97f4a7c15; m.Status == cluster.Up && score > most {
			best, most = m, score
		}
	}
	if best.ID == "" {
		return best, &cluster.NoHostError{ID: id, Members: members}
	}
	return best, nil
}
