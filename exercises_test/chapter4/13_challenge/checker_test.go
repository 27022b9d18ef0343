package challenge_test

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/internal/trace"
)

// checker holds what the invariant checker has observed.
type checker struct {
	serving    [3][3]bool       // by identity and member
	lastServer [3]int           // by identity
	lastServed [3]time.Duration // by identity
	violation  *violation
}

// A violation is the first breach of a rule in a run.
type violation struct {
	at       time.Duration
	identity int
	logged   int // length of the log at that time

	// An identity is served twice.
	twice      bool
	old, young string        // its servers, in the order they started
	paused     string        // the one that is paused, if any
	overlap    time.Duration // how long both serve
	over       bool          // the overlap has ended

	// An identity is not served.
	stable  time.Duration // for how long the cluster has been stable
	served  time.Duration // when it was last served; 0 if never
	server  string        // the member that served it last
	down    bool          // that member is the faulty one
	still   bool          // that member still serves it
	stalled string        // a healthy member that has no timer, and waits for a lost reply
}

func (w *world) judged() bool { return w.violation != nil && (!w.violation.twice || w.violation.over) }

// check asks the members what they serve, and enforces both rules. It asks paused members too,
// because a pause can end at any moment with a request first in line.
func (w *world) check() {
	if w.err != nil {
		return
	}
	faulty, stable := w.stable()
	stable = stable && w.now >= w.disturbed+recovery
	for id := range identities {
		before, servers, healthy := w.lastServer[id], 0, false
		for i, p := range w.processes {
			serves := p != nil && p.member != nil && p.member.Serves(identities[id])
			w.observe(id, i, serves)
			if serves {
				servers, healthy = servers+1, healthy || members[i] != faulty
			}
		}
		switch v := w.violation; {
		case v != nil && v.twice && v.identity == id && !v.over:
			v.overlap, v.over = w.now-v.at, servers < 2
		case v != nil:
		case servers > 1:
			w.servedTwice(id, before)
		case stable && !healthy:
			w.notServed(id, faulty)
		}
	}
}

// observe records whether a member serves an identity.
func (w *world) observe(id, member int, serves bool) {
	if serves || w.serving[id][member] {
		w.lastServed[id] = w.now
	}
	if serves == w.serving[id][member] {
		return
	}
	w.serving[id][member] = serves
	e := trace.Event{At: w.now, Kind: trace.Stop, Lane: members[member], Identity: identities[id], Text: "stops " + identities[id]}
	if serves {
		e.Kind, e.Text, w.lastServer[id] = trace.Start, "starts "+identities[id], member
	}
	if w.processes[member] != nil {
		w.log = append(w.log, e)
	}
}

func (w *world) servedTwice(id, old int) {
	young := w.lastServer[id]
	if young == old || !w.serving[id][old] {
		old = slices.Index(w.serving[id][:], true)
	}
	v := &violation{at: w.now, identity: id, logged: len(w.log), twice: true, old: members[old], young: members[young]}
	for _, name := range []string{v.old, v.young} {
		if w.suffers(name, pause) {
			v.paused = name
		}
	}
	w.violation = v
}

func (w *world) notServed(id int, faulty string) {
	v := &violation{at: w.now, identity: id, logged: len(w.log), stable: w.now - w.disturbed, served: w.lastServed[id]}
	v.server = members[w.lastServer[id]]
	v.still = w.serving[id][w.lastServer[id]]
	v.down = v.served > 0 && v.server == faulty
	for _, p := range w.processes {
		if p != nil && p.Self() != faulty && p.timers == 0 && p.unanswered > 0 {
			v.stalled = p.Self()
		}
	}
	w.violation = v
}
