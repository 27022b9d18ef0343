package sealedview_test

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// alone is a single-member cluster. The test plays the part of the store.
type alone struct {
	testing.TB
	*sealedview.Node
	now    time.Duration
	view   *sealedview.View
	asked  bool // a store operation is pending
	answer func() sealedview.Event
}

func newAlone(t testing.TB) *alone {
	t.Helper()
	a := &alone{TB: t, Node: sealedview.NewNode(sealedview.Config{
		Self:   sealedview.Member{ID: "a", Address: "a:1"},
		Params: sealedview.Defaults(), Cluster: "c",
	})}
	for range 1000 {
		a.event(sealedview.Tick{})
		a.reply()
		if a.Serves(a.now) {
			return a
		}
		a.now += 10 * time.Millisecond
	}
	t.Fatal("node never started serving")
	return nil
}

func (a *alone) event(e sealedview.Event) {
	for _, effect := range a.Step(a.now, e) {
		sent := a.now
		switch effect := effect.(type) {
		case sealedview.ReadStore:
			a.asked = true
			a.answer = func() sealedview.Event { return sealedview.Read{Sent: sent, View: a.view, Version: 1} }
		case sealedview.WriteStore:
			a.asked = true
			a.answer = func() sealedview.Event {
				a.view = effect.View
				return sealedview.WriteResult{Sent: sent, Nonce: effect.View.Nonce, Applied: true, Version: 1}
			}
		case sealedview.Violated:
			a.Error(effect.Text)
		}
	}
}

// reply completes all pending store operations.
func (a *alone) reply() {
	for a.asked {
		a.asked = false
		a.event(a.answer())
	}
}

// ask advances time until the next store operation.
func (a *alone) ask() {
	for !a.asked {
		a.now += 10 * time.Millisecond
		a.event(sealedview.Tick{})
	}
}

func TestSlept_InvalidatesLease(t *testing.T) {
	a := newAlone(t)
	a.event(sealedview.ClockStopped{})
	if a.Serves(a.now) {
		t.Errorf("node serves on a lease from before the suspension")
	}
	a.reply()
	for range 2000 / 10 {
		a.now += 10 * time.Millisecond
		a.event(sealedview.Tick{})
		a.reply()
	}
	if !a.Serves(a.now) {
		t.Errorf("node does not serve 2s after resuming")
	}
}

// A store operation that began before a suspension may have completed before it too, so
// the age of its result is unknown.
func TestSlept_DiscardsPendingStoreRead(t *testing.T) {
	a := newAlone(t)
	a.ask()
	old := a.answer()
	a.event(sealedview.ClockStopped{})
	a.asked = false
	a.event(old)
	if _, ok := old.(sealedview.Read); !ok || a.Serves(a.now) {
		t.Errorf("node serves based on %+v, whose age is unknown", old)
	}
	began := a.now
	a.ask()
	if a.now-began > 20*time.Millisecond {
		t.Errorf("store was reread after %v, want immediately", a.now-began)
	}
}

// If the record is deleted, a new cluster's fencing tokens exceed the old ones only if
// epochs track the wall clock. Epochs must therefore account for suspended time.
func TestSlept_CorrectsWallClock(t *testing.T) {
	s := newStage(t)
	s.enter("a")
	before := s.view.Epoch
	s.event(s.player("a"), sealedview.ClockStopped{For: time.Hour})
	s.enter("b")
	if s.view.Epoch < before+uint64(time.Hour.Milliseconds()) {
		t.Errorf("after a 1h suspension, epoch %d follows %d", s.view.Epoch, before)
	}
}
