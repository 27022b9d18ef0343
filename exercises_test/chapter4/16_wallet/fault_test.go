package wallet_test

import (
	"fmt"
	"strings"
	"testing/synctest"
	"time"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
)

// outageTime outlasts the few attempts of a wallet that repeats a failed call.
const outageTime = 10 * time.Second

// at returns a trap for the first time that a member reaches want.
func at(want point) func(point) bool { return func(p point) bool { return p == want } }

// crash kills n. If n is the owner, it is replaced.
func (w *world) crash(n *node, when point) {
	text := strings.TrimSpace("crashes " + string(when))
	w.note(trace.Event{Lane: n.name, Kind: trace.Kill, Text: text}, n.name+" "+text)
	n.cancel()
	synctest.Wait()
	if n == w.owner {
		w.failOver()
	}
}

func (w *world) failOver() {
	w.disturbed = true
	story.Advance(failoverTime)
	w.addOwner()
}

// crashDuring sends d, and kills the owner at the point that trap selects.
func (w *world) crashDuring(d wallet.Deposit, trap func(point) bool) {
	w.crash(w.owner, w.wait(w.send(d, trap)))
}

// loseReply waits for the reply to a, and loses it.
func (w *world) loseReply(a *attempt) {
	w.wait(a)
	e := story.Message(a.node.name, "client", "reply")
	e.Lost, e.Call, w.disturbed = true, a.call, true
	w.note(e, fmt.Sprintf("the reply to %s is lost", showID(a.ID)))
	story.Advance(time.Second)
}

// disrupt makes m happen to n's next call to the store that it applies to.
func (w *world) disrupt(n *node, m mishap) {
	w.disturbed = true
	w.locked(func() { n.mishap = m })
}

// depositInOutage makes m happen to every call of the first attempt at d, for some seconds at most.
func (w *world) depositInOutage(d wallet.Deposit, m mishap) {
	n := w.owner
	w.disrupt(n, m)
	w.locked(func() { n.outageEnds = time.Now().Add(outageTime) })
	acknowledged := w.receive(w.send(d, nil))
	if w.disrupt(n, ""); !acknowledged {
		w.deposit(d)
	}
}

// pause notes that the member at which a is held does nothing for now.
func (w *world) pause(a *attempt) {
	text := "is paused " + string(a.heldBefore)
	w.note(trace.Event{Lane: a.node.name, Kind: trace.Fault, Text: text}, a.node.name+" "+text)
}

// replace replaces the owner, which is paused, once its lease has expired.
func (w *world) replace() {
	w.note(trace.Event{Lane: w.owner.name, Kind: trace.Lease, Until: time.Since(w.began) + term}, "")
	w.failOver()
}

// resume notes that a paused member continues.
func (w *world) resume(n *node) {
	story.Advance(time.Second)
	w.note(trace.Event{Lane: n.name, Kind: trace.Recover, Text: "resumes"}, n.name+" resumes")
}

// release lets a member that is held continue, up to the point that trap selects if it is not nil.
func (w *world) release(n *node, trap func(point) bool) {
	w.locked(func() {
		if n.trap = trap; n.held != nil {
			close(n.held)
			n.held = nil
		}
	})
}

// retire notes that n, which has finished an attempt, begins no other if it has been replaced.
func (w *world) retire(n *node) {
	if n != w.owner {
		w.note(trace.Event{Lane: n.name, Kind: trace.Stop, Text: "stops, because its lease has expired"}, "")
	}
}
