package limiter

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
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/storerow"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/planning"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file stores the semaphore of a method. Members send updates with their counts and claims. The writer applies them by the rules
// of package semaphore, saves the result with a compare-and-swap, and then answers the claims.

const (
	// cacheTTL is how long a writer with nothing to save relies on its copy of the semaphore. A save checks the version anyway.
	cacheTTL = 1500 * time.Millisecond
	// refusalCacheTTL is how old that copy may be if it is the reason to refuse a claim.
	refusalCacheTTL = 250 * time.Millisecond
	// maxPauseAfterWrite limits how long a member that does not lead pauses after each write, so that the leader's writer can catch up.
	maxPauseAfterWrite = 100 * time.Millisecond
	// After maxConflicts in a row, a writer leaves its write to the leader, if that can make it.
	maxConflicts = 3
	// After maxRejections in a row, a store is taken to reject the library's own kind. A writer tries it again after inMemoryFor.
	maxRejections = 3
	inMemoryFor   = 10 * time.Second
)

var (
	errOutdated      = errors.New("state: a later update of the limit's ledger has overtaken the claim")
	errLeaveToLeader = errors.New("state: only the leader can write the limit's ledger at present")
)

// A semaphoreWriter applies updates to the stored semaphore of a method. It makes one write at a time, each for all that have arrived
// meanwhile. Any number of writers may write one semaphore.
type semaphoreWriter struct {
	*method

	wake         chan struct{}
	lastSaveTime atomic.Int64 // see saveTime

	mu           sync.Mutex
	changes      []semaphoreChange // for the next write, in the order of their arrival
	callsWaiting bool              // whether the queue runner has last said that calls are waiting

	// Only run uses these.
	sem            semaphore.State
	version        uint64
	verifiedAt     time.Time                // when semaphore was last known to be stored; zero if it may be out of date
	clock          semaphore.Clock          // corrects this member's time for the skew of the others
	unknownMembers semaphore.UnknownMembers // those in the semaphore that this member's view lacks
	everStored     bool                     // the store has had the semaphore
	rejections     int                      // see maxRejections
	inMemoryUntil  time.Time                // until then, the semaphore is only in memory
}

// A semaphoreChange is either a member's update, or a new value for State.Waiting.
type semaphoreChange struct {
	update  semaphore.Update
	reply   func([]semaphore.Grant, error) // nil unless the update has claims
	waiting *bool
}

func newSemaphoreWriter(m *method) *semaphoreWriter {
	return &semaphoreWriter{method: m, wake: make(chan struct{}, 1)}
}

// receive handles another member's update. It answers one without claims at once, which shows that the link works.
func (w *semaphoreWriter) receive(ctx actor.Context, m *statepb.Places) {
	var reply func([]semaphore.Grant, error)
	if len(m.GetClaims()) > 0 {
		reply = func(grants []semaphore.Grant, err error) {
			if err != nil {
				ctx.Respond(err)
			} else {
				ctx.Respond(grantsToProto(grants))
			}
		}
	} else if ctx.Sender() != nil {
		ctx.Respond(new(statepb.Grants))
	}
	w.submit(updateFromProto(m), reply)
}

// submit passes n to the queue runner, and adds its update to the next write. An update with claims, or with n.saveNow set, starts that
// write. Any other waits for one.
func (w *semaphoreWriter) submit(n permitUpdate, reply func([]semaphore.Grant, error)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.changes = append(w.changes, semaphoreChange{update: n.Update, reply: reply})
	if reply != nil || n.saveNow {
		signal(w.wake)
	}
	if n.isAsync {
		w.queueRunner.noteAsync()
	}
	w.queueRunner.sendEvent(func(planner *planning.Planner, now time.Time) {
		planner.OnUpdate(n.Update)
		for _, id := range n.startedIDs {
			planner.OnStarted(now, id)
		}
	})
}

// setWaiting records whether the queue runner has calls that wait for room.
func (w *semaphoreWriter) setWaiting(waiting bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if waiting != w.callsWaiting {
		w.callsWaiting = waiting
		w.changes = append(w.changes, semaphoreChange{waiting: &waiting})
	}
}

// saveTime returns how long the store took to accept the last write or to report its conflict.
func (w *semaphoreWriter) saveTime() time.Duration { return time.Duration(w.lastSaveTime.Load()) }

// refresh has the semaphore brought up to date and passed to the queue runner.
func (w *semaphoreWriter) refresh() { signal(w.wake) }

// run writes the changes that have been submitted, and answers their claims, until ctx is done.
func (w *semaphoreWriter) run(ctx context.Context) {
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
			w.informQueueRunner(changes, grants)
		}
		for i, c := range changes {
			switch {
			case c.reply == nil: // it has no claims
			case err != nil:
				c.reply(nil, err)
			case grants[i] == nil:
				c.reply(nil, errOutdated)
			default:
				c.reply(grants[i], nil)
			}
		}
		if w.version != version && !w.isLeader() { // a writer that is behind must read before it writes, so it could never catch up
			background.Sleep(ctx, min(3*w.saveTime(), maxPauseAfterWrite))
		}
	}
}

// informQueueRunner tells the queue runner of the semaphore and of the calls that have got a permit.
func (w *semaphoreWriter) informQueueRunner(changes []semaphoreChange, grants [][]semaphore.Grant) {
	l := w.sem
	took := w.saveTime()

	// The planner uses this member's clock.
	l.LastLoss.At = l.LastLoss.At.Add(-w.clock.Ahead)
	if !l.LastStart.IsZero() {
		l.LastStart = l.LastStart.Add(-w.clock.Ahead)
	}

	w.permits.noteStart(l.LastStart)
	w.queueRunner.sendEvent(func(planner *planning.Planner, now time.Time) {
		planner.OnSemaphore(l)
		planner.OnSemaphoreWrite(took)
		for i := range changes {
			for j, g := range grants[i] {
				if g.OK {
					planner.OnStarted(now, changes[i].update.Claims[j].ID)
				}
			}
		}
	})
}

// write applies changes to the stored semaphore, and returns the grants for each. It starts over if another writer has come first.
func (w *semaphoreWriter) write(ctx context.Context, changes []semaphoreChange) (grants [][]semaphore.Grant, err error) {
	deadline := time.Now().Add(storeclient.Timeout)
	for conflicts := 0; ; {
		began := time.Now()
		// A semaphore in memory knows of the other members only if it is the leader's.
		needsLeader := conflicts >= maxConflicts || began.Before(w.inMemoryUntil)
		if needsLeader && !w.isLeader() {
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
		retryable := errors.Is(err, driver.ErrStale) || w.recordRejection(ctx, err)
		if !retryable || time.Now().After(deadline) {
			return nil, err
		}
		if jitter := rand.N(time.Since(began) + 1); !background.Sleep(ctx, jitter) {
			return nil, err
		}
	}
}

// writeOnce applies changes to the writer's copy of the semaphore, which it first loads if necessary, and saves the result if it differs.
func (w *semaphoreWriter) writeOnce(ctx context.Context, changes []semaphoreChange) ([][]semaphore.Grant, error) {
	inMemory := time.Now().Before(w.inMemoryUntil)
	if w.verifiedAt.IsZero() && !inMemory {
		if err := w.load(ctx); err != nil {
			return nil, err
		}
	}

	next, grants, changed := w.apply(changes, inMemory)
	age := time.Since(w.verifiedAt)
	hasClaims := slices.ContainsFunc(changes, func(c semaphoreChange) bool { return c.reply != nil })
	switch {
	case inMemory: // the store would reject it
	case changed:
		if err := w.save(ctx, next); err != nil {
			return nil, err
		}
	case age > cacheTTL, hasClaims && age > refusalCacheTTL:
		// Nothing has changed, so any claims were refused, but by a copy that is too old.
		w.verifiedAt = time.Time{}
		return w.writeOnce(ctx, changes)
	}
	w.sem = next
	return grants, nil
}

// apply returns the semaphore that results from changes and the view.
func (w *semaphoreWriter) apply(changes []semaphoreChange, inMemory bool) (next semaphore.State, grants [][]semaphore.Grant, changed bool) {
	next = w.sem.Clone()
	grants = make([][]semaphore.Grant, len(changes))
	now := w.clock.Stamp(&next, w.now().Round(0))
	changed = w.freeDeparted(&next)
	if inMemory && !w.isLeader() {
		// This copy lacks the other members' permits, so it may grant only the claims that follow an offer.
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
	return next, grants, changed || next.Waiting != w.sem.Waiting
}

// freeDeparted deletes the members of l that have left the cluster, and reports whether there were any.
func (w *semaphoreWriter) freeDeparted(l *semaphore.State) bool {
	now := time.Now()
	hasLease := w.mayServe() // read before the view, which the lease vouches for
	view := w.node.View()
	inView := func(id string) bool {
		_, in := view.Member(id)
		return in
	}
	if viewsAreAgreed := inspect.Of(w.node).Sealed.Load() != nil; !viewsAreAgreed {
		// The members' epochs cannot be compared. One that is deleted by mistake reports its permits again after each change.
		return l.FreeDeparted(math.MaxUint64, inView)
	}

	changed := l.FreeDeparted(view.Epoch, inView)
	if !hasLease {
		w.unknownMembers = semaphore.UnknownMembers{}
		return changed
	}
	return w.unknownMembers.FreeExpired(l, inView, now) || changed
}

func (w *semaphoreWriter) semaphoreID() cluster.Identity {
	id := w.checkpointID()
	id.Identity += "/places"
	return id
}

// load reads the semaphore. The first time, it also takes over the last start that release v0.7.0 has stored.
func (w *semaphoreWriter) load(ctx context.Context) error {
	var stored driver.Record
	if err := w.callStore(ctx, func(ctx context.Context) (err error) {
		stored, err = w.backend.Store.Load(ctx, w.semaphoreID(), actor.Token{})
		return err
	}); err != nil {
		return err
	}

	var l semaphore.State
	if stored.Version == 0 {
		l = w.sem // it has only been in memory, if at all
	} else if err := json.Unmarshal(stored.State.JSON, &l); err != nil {
		l = semaphore.State{} // it has been edited or erased, and the members will restore their permits
	}

	if !w.everStored && w.limit.Interval() >= minCheckpointInterval {
		if started := w.loadCheckpoint(ctx).LastStart; started.Sub(l.LastStart) > w.limit.Interval()/2 {
			l.LastStart = started
		}
	}

	w.sem = l
	w.version = stored.Version
	w.verifiedAt = time.Now()
	w.everStored = w.everStored || stored.Version > 0
	return nil
}

func (w *semaphoreWriter) save(ctx context.Context, next semaphore.State) error {
	data, err := json.Marshal(next)
	if err != nil {
		return fmt.Errorf("state: encode the limit's ledger: %w", err)
	}

	began := time.Now()
	err = w.callStore(ctx, func(ctx context.Context) error {
		return storerow.Save(ctx, w.backend.Store, w.semaphoreID(), w.version, data)
	})
	if err == nil || errors.Is(err, driver.ErrStale) {
		w.lastSaveTime.Store(int64(time.Since(began)))
	}
	if err != nil {
		return err
	}

	w.version++
	w.verifiedAt = time.Now()
	w.everStored = true
	return nil
}

// recordRejection counts err as a rejection, and returns true, if it may be from a wrapped store that knows only the program's own
// kinds: the store has never had the semaphore, and it can read the method's own kind. After maxRejections, the semaphore stays in
// memory for a while.
func (w *semaphoreWriter) recordRejection(ctx context.Context, err error) bool {
	loadOwnKind := func(ctx context.Context) error {
		_, err := w.backend.Store.Load(ctx, cluster.Identity{Kind: w.kind, Identity: RecordKind}, actor.Token{})
		return err
	}
	if w.everStored || errors.Is(err, context.DeadlineExceeded) || w.callStore(ctx, loadOwnKind) != nil {
		w.rejections = 0
		return false
	}

	w.rejections++
	if w.rejections == maxRejections {
		w.node.System().Logger().Warn("state: the store rejects the kind "+RecordKind+", so a limit may be exceeded when members change; "+
			"let it load and save that kind", "kind", w.kind, "method", w.name, "error", err)
	}
	if w.rejections >= maxRejections {
		w.inMemoryUntil = time.Now().Add(inMemoryFor)
	}
	return true
}
