package wallet_test

import (
	"fmt"
	"time"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// at returns a trap for the first time that a member reaches want.
func at(want point) func(point) bool { return func(p point) bool { return p == want } }

// after returns a trap that lets a member pass n points.
func after(n int) func(point) bool {
	return func(point) bool {
		n--
		return n < 0
	}
}

// crash kills the owner, and replaces it.
func (w *world) crash(when point) {
	n, text := w.owner, "crashes"
	if when != "" {
		text += " " + string(when)
	}
	w.note(trace.Event{Lane: n.name, Kind: trace.Kill, Text: text}, n.name+" "+text)
	n.cancel()
	w.failOver()
}

func (w *world) failOver() {
	w.disturbed = true
	testkit.Advance(failoverTime)
	w.addOwner()
}

// crashDuring sends d, and kills the owner at the point that trap selects.
func (w *world) crashDuring(d wallet.Deposit, trap func(point) bool) {
	w.crash(w.wait(w.send(d, trap)))
}

// loseReply sends d, and loses the reply.
func (w *world) loseReply(d wallet.Deposit) {
	a := w.send(d, nil)
	w.wait(a)
	e := story.Message(a.node.name, "client", "reply")
	e.Lost, e.Call, w.disturbed = true, a.call, true
	w.note(e, fmt.Sprintf("the reply to %s is lost", d.ID))
	testkit.Advance(time.Second)
}

// disrupt makes m happen to the owner's next call to the store that it applies to.
func (w *world) disrupt(m mishap) { w.disruptNode(w.owner, m) }

func (w *world) disruptNode(n *node, m mishap) {
	w.disturbed = true
	w.locked(func() { n.mishap = m })
}

// pauseDuring sends d, pauses the owner at the point that trap selects, and replaces it once its lease has expired.
func (w *world) pauseDuring(d wallet.Deposit, trap func(point) bool) *attempt {
	a := w.send(d, trap)
	text, name := "is paused "+string(w.wait(a)), a.node.name
	w.note(trace.Event{Lane: name, Kind: trace.Lease, Until: time.Since(w.began) + term}, "")
	w.note(trace.Event{Lane: name, Kind: trace.Fault, Text: text}, name+" "+text)
	w.failOver()
	return a
}

// resume resumes the member that was paused during a, and reports whether it acknowledges a.
func (w *world) resume(a *attempt) bool {
	n := a.node
	testkit.Advance(time.Second)
	w.locked(func() {
		w.record(trace.Event{Lane: n.name, Kind: trace.Recover, Text: "resumes"}, n.name+" resumes")
		if n.held != nil {
			close(n.held)
			n.held = nil
		}
	})
	defer w.note(trace.Event{Lane: n.name, Kind: trace.Stop, Text: "stops, because its lease has expired"}, "")
	return w.receive(a)
}
