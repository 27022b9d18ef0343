package wallet_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
)

const storeLatency = 20 * time.Millisecond // in each direction

var (
	errStore   = errors.New("the store is unavailable")
	errCrashed = errors.New("the member has crashed")
)

// A mishap is what happens to a call to the store.
type mishap string

const (
	loadFails    mishap = "Load fails"
	saveFails    mishap = "Save fails"
	saveTimesOut mishap = "Save is applied, but times out"
)

// A node is a member in a simulated world, and that member's link.
type node struct {
	name   string
	world  *world
	member *member
	ctx    context.Context // done once the node has crashed
	cancel context.CancelFunc

	// The other fields are guarded by world.mu.
	attempt    *attempt         // the latest one
	trap       func(point) bool // selects the point at which the node is held
	held       chan struct{}    // not nil while the node is held; closed to release it
	mishap     mishap           // for the next call that it applies to
	outageEnds time.Time        // until then, mishap happens to every call that it applies to
	lastLoad   int              // the entry of the latest Load that succeeded
	zombies    int              // calls since the crash
	active     bool
	loads      int // calls to Load, successful or not
	loaded     bool
	reloaded   bool // Load has succeeded since Deposit was last called
	recovered  bool // Load has succeeded since a Save last failed
	depositing bool // the latest attempt has reached Deposit
}

func (n *node) reach(p point) error {
	w := n.world
	w.mu.Lock()
	if p == beforeDeposit {
		n.reloaded, n.depositing = false, true
	}
	if n.trap != nil && (n.trap(p) || p == beforeReply) {
		n.trap, n.held = nil, make(chan struct{})
		n.attempt.heldBefore = p
		n.attempt.heldAt <- p
	}
	held := n.held
	w.mu.Unlock()
	if held != nil {
		select {
		case <-held:
		case <-n.ctx.Done():
		}
	}
	return n.alive()
}

// alive returns an error if n has crashed. It ends a goroutine that keeps calling regardless.
func (n *node) alive() error {
	if n.ctx.Err() == nil {
		return nil
	}
	n.world.mu.Lock()
	defer n.world.mu.Unlock()
	if n.zombies++; n.zombies > 100 {
		runtime.Goexit()
	}
	return errCrashed
}

// call runs f when a request reaches the store, and waits for the response.
func (n *node) call(f func() error) error {
	<-time.After(storeLatency)
	if err := n.alive(); err != nil {
		return err
	}
	defer func() { <-time.After(storeLatency) }()
	n.world.mu.Lock()
	defer n.world.mu.Unlock()
	return f()
}

// suffers reports whether m happens to this call.
func (n *node) suffers(m mishap) bool {
	if n.mishap != m {
		return false
	}
	if time.Now().After(n.outageEnds) {
		n.mishap = ""
	}
	text := string(m)
	if !errors.Is(n.world.outage, errStore) {
		text += fmt.Sprintf(" with %q", n.world.outage)
	}
	n.world.record(story.Reply("store", n.name, nil, errors.New(text)), n.name+": "+text)
	return true
}

func (n *node) load() (data []byte, err error) {
	err = n.call(func() error {
		n.loads++
		if n.suffers(loadFails) {
			return n.world.outage
		}
		data, n.loaded, n.reloaded, n.recovered = n.world.store.load(n.name), true, true, true
		text := "loads " + show(data)
		n.lastLoad = len(n.world.entries)
		n.world.record(story.Message("store", n.name, text), n.name+" "+text)
		return nil
	})
	return data, err
}

func (n *node) save(data []byte) error {
	n.world.mu.Lock()
	a := n.attempt
	a.saves++
	n.world.mu.Unlock()
	return n.call(func() error {
		err := n.write(a, data)
		if err != nil {
			a.failed, n.recovered = data, false
		}
		return err
	})
}

// write handles a Save of attempt a that has reached the store.
func (n *node) write(a *attempt, data []byte) error {
	if n.suffers(saveFails) {
		a.saveErr = n.world.outage
		return a.saveErr
	}
	w, err := n.world.store.save(n.name, data)
	e := trace.Event{Kind: trace.Message, Lane: n.name, To: "store", Text: "saves " + show(data), Failed: err != nil, Cause: w.overwrites()}
	if err != nil {
		e.Text, a.saveErr = "is rejected: "+show(data), err
	}
	entry := len(n.world.entries)
	n.world.record(e, n.name+" "+e.Text)
	if err != nil {
		return err
	}
	n.applied(a, w, entry)
	if n.suffers(saveTimesOut) {
		a.timedOut = true
		return n.world.outage
	}
	return nil
}

// applied keeps the evidence that w, an accepted write of attempt a, provides for a failed audit.
func (n *node) applied(a *attempt, w write, entry int) {
	a.applied, a.revision = a.applied+1, w.revision+1
	if n.depositing {
		a.written++
	}
	if w.overwrites() {
		n.world.overwrite = &overwrite{w, n.reloaded, []int{n.lastLoad, n.world.lastSave, entry}}
	}
	n.world.lastSave = entry
	if a.failed == nil {
		return
	}
	a.reapplied = a.reapplied || n.recovered
	if !bytes.Equal(w.stored, a.failed) && !accepts(w.stored, a.failed) {
		n.world.forced = &w
	}
	a.failed = nil
}
