package outbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox/dispatch"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox/ledger"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

const (
	// If there is nothing to write, a writer trusts its copy of the ledger for trustFor, but only for freshFor to refuse a claim.
	// A write checks the version.
	trustFor, freshFor = 1500 * time.Millisecond, 250 * time.Millisecond
	// maxYield limits the time that another member's writer leaves to the leader's after each write.
	maxYield = 100 * time.Millisecond
	// After maxConflicts in a row, a writer leaves its write to the leader, if that can make it.
	maxConflicts = 3
	// After maxRejections in a row, a store is taken to reject the library's own kind. A writer tries it again after rejectedFor.
	maxRejections, rejectedFor = 3, 10 * time.Second
)

var (
	errOutdated      = errors.New("state: a later update of the limit's ledger has overtaken the claim")
	errLeaveToLeader = errors.New("state: only the leader can write the limit's ledger at present")
)

// A ledgerWriter applies updates to the stored ledger of a method. It makes one write at a time, each for all that have arrived meanwhile.
// Any number of writers may write one ledger.
type ledgerWriter struct {
	*method

	wake     chan struct{}
	saveTook atomic.Int64 // see saveTime

	mu      sync.Mutex
	changes []ledgerChange // for the next write, in the order of their arrival
	waiting bool           // whether the lane has last said that calls are waiting

	// Only run uses these.
	ledger        ledger.Ledger
	version       uint64
	verifiedAt    time.Time // when ledger was last known to be stored; zero if it may be out of date
	clock         ledger.Clock
	strangers     ledger.Strangers
	exists        bool      // the store has had the ledger
	rejections    int       // see maxRejections
	inMemoryUntil time.Time // until then, the ledger is only in memory
}

// A ledgerChange is either a member's update, or a new value for Ledger.Waiting.
type ledgerChange struct {
	update  ledger.Update
	reply   func([]ledger.Grant, error) // nil unless the update has claims
	waiting *bool
}

func newLedgerWriter(m *method) *ledgerWriter {
	return &ledgerWriter{method: m, wake: make(chan struct{}, 1)}
}

// receive handles another member's update. It answers one without claims at once, which shows that the link works.
func (w *ledgerWriter) receive(ctx actor.Context, m *statepb.Places) {
	var reply func([]ledger.Grant, error)
	if len(m.GetClaims()) > 0 {
		reply = func(grants []ledger.Grant, err error) {
			if err != nil {
				ctx.Respond(err)
			} else {
				ctx.Respond(grantsMessage(grants))
			}
		}
	} else if ctx.Sender() != nil {
		ctx.Respond(new(statepb.Grants))
	}
	w.submit(noticeOf(m), reply)
}

// submit passes n to the lane, and adds its update to the next write. One without claims waits for a write that has a reason of its own,
// unless n.flush is set.
func (w *ledgerWriter) submit(n notice, reply func([]ledger.Grant, error)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.changes = append(w.changes, ledgerChange{update: n.Update, reply: reply})
	if reply != nil || n.flush {
		signal(w.wake)
	}
	if n.awaits {
		w.lane.noteAwaits()
	}
	w.lane.tell(func(machine *dispatch.Lane, now time.Time) {
		machine.Heard(n.Update)
		for _, id := range n.started {
			machine.Started(now, id)
		}
	})
}

// setWaiting records whether the lane has calls that wait for room.
func (w *ledgerWriter) setWaiting(waiting bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if waiting != w.waiting {
		w.waiting = waiting
		w.changes = append(w.changes, ledgerChange{waiting: &waiting})
	}
}

// saveTime returns how long the store took to accept the last write or to report its conflict.
func (w *ledgerWriter) saveTime() time.Duration { return time.Duration(w.saveTook.Load()) }

// refresh has the ledger brought up to date and passed to the lane.
func (w *ledgerWriter) refresh() { signal(w.wake) }

func (w *ledgerWriter) run(ctx context.Context) {
	for {
		select {
		case <-w.wake:
		case <-ctx.Done():
			return
		}
		w.mu.Lock()
		changes := w.changes
		w.changes = nil
		w.mu.Unlock()
		version := w.version
		grants, err := w.write(ctx, changes)
		if err == nil {
			w.publish(changes, grants)
		}
		for i, c := range changes {
			switch {
			case c.reply == nil:
			case err != nil:
				c.reply(nil, err)
			case grants[i] == nil:
				c.reply(nil, errOutdated)
			default:
				c.reply(grants[i], nil)
			}
		}
		if w.version != version && !w.leads() { // a writer that is behind must read before it writes, so it could never catch up
			background.Sleep(ctx, min(3*w.saveTime(), maxYield))
		}
	}
}

// publish tells the lane of the ledger and of the calls that have got a place.
func (w *ledgerWriter) publish(changes []ledgerChange, grants [][]ledger.Grant) {
	l := w.ledger
	took := w.saveTime()
	l.Lost.At = l.Lost.At.Add(-w.clock.Ahead)
	if !l.LastStart.IsZero() {
		l.LastStart = l.LastStart.Add(-w.clock.Ahead)
	}

	w.places.noteStart(l.LastStart)
	w.lane.tell(func(machine *dispatch.Lane, now time.Time) {
		machine.Saw(l)
		machine.Wrote(took)
		for i := range changes {
			for j, g := range grants[i] {
				if g.OK {
					machine.Started(now, changes[i].update.Claims[j].ID)
				}
			}
		}
	})
}

// write applies changes to the stored ledger, and returns the grants for each. It starts over if another writer has come first.
func (w *ledgerWriter) write(ctx context.Context, changes []ledgerChange) (grants [][]ledger.Grant, err error) {
	deadline := time.Now().Add(storecall.Timeout)
	for conflicts := 0; ; {
		began := time.Now()
		// A ledger in memory knows of the other members only if it is the leader's.
		if cannot := conflicts >= maxConflicts || began.Before(w.inMemoryUntil); cannot && !w.leads() {
			return nil, errLeaveToLeader
		}
		grants, err = w.writeOnce(ctx, changes)
		if err == nil {
			return grants, nil
		}
		w.verifiedAt = time.Time{}
		if errors.Is(err, driver.ErrStale) {
			conflicts++
		}
		again := errors.Is(err, driver.ErrStale) || w.mayBeRejected(ctx, err)
		if !again || time.Now().After(deadline) || !background.Sleep(ctx, rand.N(time.Since(began)+1)) {
			return nil, err
		}
	}
}

func (w *ledgerWriter) writeOnce(ctx context.Context, changes []ledgerChange) ([][]ledger.Grant, error) {
	inMemory := time.Now().Before(w.inMemoryUntil)
	if w.verifiedAt.IsZero() && !inMemory {
		if err := w.load(ctx); err != nil {
			return nil, err
		}
	}

	next, grants, changed := w.apply(changes, inMemory)
	age := time.Since(w.verifiedAt)
	refuses := slices.ContainsFunc(changes, func(c ledgerChange) bool { return c.reply != nil })
	switch {
	case inMemory:
	case changed:
		if err := w.save(ctx, next); err != nil {
			return nil, err
		}
	case age > trustFor, refuses && age > freshFor:
		w.verifiedAt = time.Time{}
		return w.writeOnce(ctx, changes)
	}
	w.ledger = next
	return grants, nil
}

// apply returns the ledger that results from changes and the view.
func (w *ledgerWriter) apply(changes []ledgerChange, inMemory bool) (next ledger.Ledger, grants [][]ledger.Grant, changed bool) {
	next = w.ledger.Clone()
	grants = make([][]ledger.Grant, len(changes))
	now := w.clock.Stamp(&next, time.Now().Round(0))
	changed = w.freeDeparted(&next)
	if inMemory && !w.leads() { // only the invitations of that old leader keep the limit
		next.Waiting = true
	}

	for i, c := range changes {
		if c.waiting != nil {
			next.Waiting = *c.waiting
			continue
		}
		var differs bool
		grants[i], differs = next.Apply(c.update, now)
		changed = changed || differs
	}
	return next, grants, changed || next.Waiting != w.ledger.Waiting
}

// freeDeparted deletes the members of l that have left the cluster, and reports whether there were any.
func (w *ledgerWriter) freeDeparted(l *ledger.Ledger) bool {
	now := time.Now()
	serves := w.serves() // read before the view, which the lease vouches for
	view := w.node.View()
	inView := func(id string) bool {
		_, in := view.Member(id)
		return in
	}
	if inspect.Of(w.node).Sealed.Load() == nil { // the members number their views differently, and restore their places after each change
		return l.FreeDeparted(math.MaxUint64, inView)
	}

	changed := l.FreeDeparted(view.Epoch, inView)
	if !serves {
		w.strangers = ledger.Strangers{}
		return changed
	}
	return w.strangers.Free(l, inView, now) || changed
}

func (w *ledgerWriter) ledgerID() cluster.Identity {
	id := w.recordID()
	id.Identity += "/places"
	return id
}

// load reads the ledger. The first time, it also takes over the last start that release v0.7.0 has stored.
func (w *ledgerWriter) load(ctx context.Context) error {
	var stored driver.Record
	if err := w.call(ctx, func(ctx context.Context) (err error) {
		stored, err = w.backend.Store.Load(ctx, w.ledgerID(), actor.Token{})
		return err
	}); err != nil {
		return err
	}

	var l ledger.Ledger
	if stored.Version == 0 {
		l = w.ledger // it has only been in memory, if at all
	} else if err := json.Unmarshal(stored.State.JSON, &l); err != nil {
		l = ledger.Ledger{} // it has been edited or erased, and the members will restore their places
	}

	if !w.exists && w.limit.Interval() >= slowRate {
		if started := w.loadRecord(ctx).LastStart; started.Sub(l.LastStart) > w.limit.Interval()/2 {
			l.LastStart = started
		}
	}

	w.ledger = l
	w.version = stored.Version
	w.verifiedAt = time.Now()
	w.exists = w.exists || stored.Version > 0
	return nil
}

func (w *ledgerWriter) save(ctx context.Context, next ledger.Ledger) error {
	data, err := json.Marshal(next)
	if err != nil {
		return fmt.Errorf("state: encode the limit's ledger: %w", err)
	}

	began := time.Now()
	err = w.call(ctx, func(ctx context.Context) error {
		return w.backend.Store.Save(ctx, &driver.Change{ID: w.ledgerID(), Writer: rand.Uint64() >> 1,
			From: w.version, Version: w.version + 1, State: driver.Value{Type: 1, JSON: data}})
	})
	if err == nil || errors.Is(err, driver.ErrStale) {
		w.saveTook.Store(int64(time.Since(began)))
	}
	if err != nil {
		return err
	}

	w.version++
	w.verifiedAt = time.Now()
	w.exists = true
	return nil
}

// mayBeRejected reports whether err may be from a wrapped store that knows only the program's own kinds: it has never had the ledger, and
// it can read the method's own kind. If that keeps happening, the ledger stays in memory for a while.
func (w *ledgerWriter) mayBeRejected(ctx context.Context, err error) bool {
	loadOwnKind := func(ctx context.Context) error {
		_, err := w.backend.Store.Load(ctx, cluster.Identity{Kind: w.kind, Identity: RecordKind}, actor.Token{})
		return err
	}
	if w.exists || errors.Is(err, context.DeadlineExceeded) || w.call(ctx, loadOwnKind) != nil {
		w.rejections = 0
		return false
	}

	w.rejections++
	if w.rejections == maxRejections {
		w.node.System().Logger().Warn("state: the store rejects the kind "+RecordKind+", so a limit may be exceeded when members change; "+
			"let it load and save that kind", "kind", w.kind, "method", w.name, "error", err)
	}
	if w.rejections >= maxRejections {
		w.inMemoryUntil = time.Now().Add(rejectedFor)
	}
	return true
}
