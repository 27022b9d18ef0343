package wallet_test

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/exercises_test/internal/hang"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
)

const (
	identity      = "wallet/ada"
	clientLatency = 5 * time.Millisecond
	patience      = time.Minute // for one attempt
	maxAttempts   = 3           // at a deposit, once the faults are over
	term          = 3 * time.Second
	failoverTime  = 5 * time.Second
)

// A world is a simulated client, store and members. After its first failure, its methods do nothing.
type world struct {
	store  *store
	began  time.Time
	outage error // that a call to the store fails with; a scenario sets it before its first deposit

	nodes        []*node
	owner        *node // gets the client's deposits
	attempts     []*attempt
	least        map[string]int64 // for each ID that was sent, the lowest balance that can include it
	acknowledged map[string]bool
	sent, total  int64         // the sums of the deposits that were sent, and that were acknowledged
	misreported  *attempt      // the first whose reply has an impossible balance
	disturbed    bool          // there has been a fault
	doubled      story.Failure // the lesson if the audit finds that a retry was counted twice

	mu        sync.Mutex
	failure   *story.Failure
	entries   []entry
	overwrite *overwrite
	lastSave  int    // the entry of the latest write that was applied
	forced    *write // succeeded in place of a failed Save that Accept would not have allowed
}

// An entry is an event on the trace's page, and its row in the report if it has one.
type entry struct {
	event trace.Event
	row   string
}

// An overwrite is a write that replaced a state that its member had not seen.
type overwrite struct {
	write

	reloaded bool  // the member had called Load from Deposit
	steps    []int // the entries of the member's Load, of the write that it replaced, and of its own
}

// An attempt is one delivery of a deposit to a member.
type attempt struct {
	wallet.Deposit

	node    *node
	call    int // identifies the attempt on the trace's page
	heldAt  chan point
	done    chan struct{}
	balance int64
	err     error

	// These fields are guarded by world.mu.
	saves, applied int
	saveErr        error  // of a Save that was not applied
	unsaved        string // why the deposit was not in the store when it was acknowledged, or ""
	failed         []byte // the state in the latest Save that returned an error
	written        int    // how many of the applied saves came from Deposit
	revision       int    // of the store, after the latest applied Save
	reapplied      bool   // a Save was applied after a failed Save and a Load
	timedOut       bool   // a Save was applied, but returned an error
	heldBefore     point  // where the member was crashed or paused, or ""
}

// simulate runs a scenario in a bubble of its own.
func simulate(t *testing.T, scenario func(*world)) (w *world) {
	t.Helper()
	hang.Progress()
	synctest.Test(t, func(*testing.T) {
		w = newWorld()
		defer w.end()
		scenario(w)
	})
	return w
}

// newWorld returns a world with an empty store. It must be called in a bubble.
func newWorld() *world {
	w := &world{store: newStore(), began: time.Now(), outage: errStore, least: map[string]int64{}, acknowledged: map[string]bool{}}
	w.addOwner()
	return w
}

func (w *world) end() {
	for _, n := range w.nodes {
		n.cancel()
	}
	story.Advance(time.Hour) // lets the learner's goroutines end
}

// A search runs scenarios, and returns the first that fails, or else nil or any that passed.
type search func(t *testing.T) *world

// each returns a search of scenarios. If none fails, it returns the first.
func each(scenarios ...func(*world)) search {
	return func(t *testing.T) (first *world) {
		t.Helper()
		for _, scenario := range scenarios {
			w := simulate(t, scenario)
			if w.failure != nil {
				return w
			}
			first = cmp.Or(first, w)
		}
		return first
	}
}

// play reports the first failure that one of searches finds. If there is none, the trace is the first that they return.
func play(t *testing.T, claim string, searches ...search) {
	t.Helper()
	story.OneThread(t)
	var shown *world
	for _, find := range append([]search{sharedState}, searches...) {
		w := find(t)
		if w != nil && w.failure != nil {
			shown = w
			break
		}
		shown = cmp.Or(shown, w)
	}
	story.Bubble(t, claim, func(_ *testing.T, s *story.Story) { shown.tell(s) })
}

// tell replays the run in s, and ends the test if the run failed.
func (w *world) tell(s *story.Story) {
	began := time.Now()
	for _, e := range w.entries {
		story.Advance(e.event.At - time.Since(began))
		if e.row == "" {
			s.Draw(e.event)
		} else {
			s.NoteAs(e.event, "", "%s", e.row)
		}
	}
	if w.failure != nil {
		s.Fatal(*w.failure)
	}
}

// record adds an event to the trace. The caller must hold w.mu.
func (w *world) record(e trace.Event, row string) {
	if w.failure == nil {
		e.At = time.Since(w.began)
		w.entries = append(w.entries, entry{e, row})
	}
}

func (w *world) note(e trace.Event, row string) {
	w.locked(func() { w.record(e, row) })
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) fail(f story.Failure) {
	if f.Read = "what-to-write"; !strings.Contains(f.Lesson, notShared) {
		f.Lesson = strings.TrimSpace(f.Lesson + " " + checkVariables())
	}
	w.locked(func() { w.failure = &f })
}

// addOwner starts another member, and routes all further deposits to it.
func (w *world) addOwner() {
	n := &node{name: fmt.Sprint("n", len(w.nodes)+1), world: w}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.member = newMember(n)
	w.nodes, w.owner = append(w.nodes, n), n
}

// send delivers d to the owner. If trap is not nil, the owner is held at the first point that trap
// selects, or else before it replies.
func (w *world) send(d wallet.Deposit, trap func(point) bool) *attempt {
	n := w.owner
	a := &attempt{Deposit: d, node: n, call: len(w.attempts) + 1, heldAt: make(chan point, 1), done: make(chan struct{})}
	if w.failure != nil {
		return a
	}
	e := story.Message("client", n.name, fmt.Sprintf("%s +%d", showID(d.ID), d.Amount))
	if _, again := w.least[d.ID]; again {
		e.Text += " again"
	} else {
		w.least[d.ID], w.sent = w.total+d.Amount, w.sent+d.Amount
	}
	e.Call, w.attempts = a.call, append(w.attempts, a)
	story.Advance(clientLatency)
	w.locked(func() {
		w.record(e, fmt.Sprintf("%s gets %s", n.name, e.Text))
		if !n.active {
			w.record(trace.Event{Lane: n.name, Kind: trace.Start, Identity: identity, Text: "activates the wallet"}, "")
		}
		n.attempt, n.trap, n.active, n.depositing = a, trap, true, false
	})
	go func() {
		defer story.Done(a.done)
		a.balance, a.err = n.member.deposit(n.ctx, d)
	}()
	return a
}

func (w *world) attemptsAt(id string) (all []*attempt) {
	for _, a := range w.attempts {
		if a.ID == id {
			all = append(all, a)
		}
	}
	return all
}

// wait returns the point at which a is held, or "" once it has ended or the world has failed.
func (w *world) wait(a *attempt) point {
	if w.failure != nil {
		return ""
	}
	select {
	case p := <-a.heldAt:
		return p
	case <-a.done:
	case <-time.After(patience):
		w.fail(w.whyStuck(a))
	}
	return ""
}

// receive waits for the reply to a, and reports whether it is an acknowledgment.
func (w *world) receive(a *attempt) bool {
	if w.wait(a); w.failure != nil {
		return false
	}
	story.Advance(clientLatency)
	e := story.Reply(a.node.name, "client", fmt.Sprint("ok, balance ", a.balance), a.err)
	e.Call = a.call
	if a.err != nil {
		w.note(e, fmt.Sprintf("%s fails %s: %v", a.node.name, showID(a.ID), a.err))
		return false
	}
	w.note(e, fmt.Sprintf("%s acknowledges %s: balance %d", a.node.name, showID(a.ID), a.balance))
	if !w.acknowledged[a.ID] {
		w.acknowledged[a.ID], w.total = true, w.total+a.Amount
	}
	if w.misreported == nil && (a.balance < w.least[a.ID] || a.balance > w.sent) {
		w.misreported = a
	}
	w.locked(func() { a.unsaved = w.whyUnsaved(a) })
	return true
}

// deposit sends d until it is acknowledged, and returns the balance in the reply.
func (w *world) deposit(d wallet.Deposit) int64 {
	var a *attempt
	for range maxAttempts {
		if a = w.send(d, nil); w.receive(a) || w.failure != nil {
			break
		}
	}
	switch {
	case w.failure != nil:
	case a.err != nil:
		w.fail(w.whyRefused(a))
	case !w.disturbed && a.balance != w.total:
		w.fail(story.Failure{
			Happened: fmt.Sprintf("Without any fault, the reply to %s had the wrong balance.", showID(d.ID)), Got: a.balance, Want: w.total,
			Lesson: "Deposit must return the balance with the new deposit in it. Deposits with different IDs all count.",
		})
	}
	return a.balance
}

// audit reads the balance on a new member, and compares it with the acknowledged deposits.
func (w *world) audit() {
	if n := w.owner; n.active {
		w.note(trace.Event{Lane: n.name, Kind: trace.Stop, Text: "is shut down for the audit"}, n.name+" is shut down for the audit")
		n.cancel()
		w.addOwner()
	}
	w.disturbed = true
	switch got := w.deposit(wallet.Deposit{ID: "audit"}); {
	case w.failure != nil:
	case got != w.total:
		var f story.Failure
		w.locked(func() { f = w.explain(got) })
		w.fail(f)
	case w.misreported != nil:
		w.fail(w.whyMisreported())
	}
}
