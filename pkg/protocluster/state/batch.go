package state

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/detach"
)

// A batch is committed once it has maxBatch steps, or its first step ended maxBatchAge ago. If the
// actor is too busy to notice, a timer commits the batch after overdueAfter.
const (
	maxBatch     = 256
	maxBatchAge  = 50 * time.Millisecond
	overdueAfter = 2 * maxBatchAge
)

// BatchCommits lets each virtual actor of a kind handle all the messages that are waiting,
// save their changes in one transaction, and then send all their replies. It raises the
// throughput of an identity with many concurrent callers. It must follow [Keep] or
// [KeepJournal], and cannot be combined with Type.Manual. By default, each message is saved
// before the next one is handled.
//
// A handler can then see changes that are not saved yet, and that a crash would lose. Replies, streams and
// posted messages still wait for the save, but a call to an external system doesn't.
//
// A batch ends after 256 messages or 50 ms, and never waits for more messages to arrive. Each
// message has its own outcome: a handler that fails, panics or blocks does not affect the others.
// If the save fails, it fails for all of them.
func BatchCommits() cluster.KindOption {
	return keeperOption("BatchCommits", func(_ *cluster.Kind, k *keeper) error {
		k.batches = true
		return nil
	})
}

// A batch holds the steps that wait for the next commit. Most batches have one.
//
// The actor commits it. If the actor is still busy when the batch is overdue, a timer does, because the
// running handler may be waiting for one of the batch's callers. The actor claims the batch whenever
// it ends a step or commits, so the two never overlap.
type batch struct {
	// Guarded by activation.mu.
	entries []*entry
	claimed bool
	saving  *actor.Future // completes when the timer's commit ends; nil if there is none
	handled []result      // outcomes of posted messages, which only the actor may act on

	// Only the actor uses these.
	began     time.Time   // when the first entry began to wait; zero after a flush
	timer     *time.Timer // nil unless the actor has begun other work since then
	scheduled bool        // a continuation will commit the batch
	holding   bool        // the actor's other output is being held
}

var errEarlierSave = fmt.Errorf("%w: an earlier save failed, or the actor stopped", actor.ErrNotDelivered)

// lockBatch locks a.mu and claims the batch, after waiting for any commit in progress.
func (a *activation) lockBatch() {
	a.mu.Lock()
	for a.batch.saving != nil {
		saving := a.batch.saving
		a.mu.Unlock()
		_, _ = saving.Wait(context.WithoutCancel(a.home))
		a.mu.Lock()
	}
	a.batch.claimed = true
}

// claim claims the batch for ending s, and removes and returns the outputs of s. A paused step
// keeps those for its own caller as well.
func (a *activation) claim(s *step, end commit.End) []output {
	a.lockBatch()
	defer a.mu.Unlock()
	outputs := s.outputs
	if end == commit.Paused {
		s.outputs = slices.DeleteFunc(slices.Clone(outputs), func(o output) bool { return o.answers != s.request })
		return outputs
	}
	a.current, s.stashed = nil, s.stashed || s.stashes
	if i := s.answerIn(outputs); i >= 0 && a.holdRejection(outputs[i]) {
		outputs = slices.Delete(outputs, i, i+1)
	}
	if s.outlasts(outputs) {
		a.requests.keep(s.request)
	}
	return outputs
}

// unclaim reverses claim for a paused step, given the outputs that claim returned.
func (a *activation) unclaim(s *step, outputs []output) {
	a.mu.Lock()
	s.outputs = append(s.outputs, slices.DeleteFunc(outputs, func(o output) bool { return o.answers == s.request })...)
	a.mu.Unlock()
	a.flush()
}

// add appends e to the batch, which must be claimed. If e may wait, and the batch has something to
// save and room for more, add schedules a commit. Otherwise it flushes.
func (a *activation) add(e *entry, mayWait bool) {
	if e.erase { // it deletes the replies and events that precede it
		a.commitWaiting()
	}
	a.mu.Lock()
	for i, r := range e.results {
		if r.request != nil && (i > 0 || a.current != nil) { // the first takes over the count of its step, if that has ended
			r.request.unsaved++
		}
	}
	b := &a.batch
	b.entries = append(b.entries, e)
	first := len(b.entries) == 1
	waits := mayWait && len(b.entries) < maxBatch && !b.entries[0].empty() && !e.erase && !e.stop && !a.retiring && a.failure == nil &&
		(first || time.Since(b.began) < maxBatchAge)
	b.claimed = !waits
	a.mu.Unlock()
	if waits {
		a.flushLater(first)
	} else {
		a.flush()
	}
}

// mayWait reports whether the entry of s may wait for later steps to join its batch.
func (a *activation) mayWait(s *step, e *entry) bool {
	switch s.ctx.Message().(type) {
	case *actor.Started, *actor.Stopping:
		return false
	}
	if !a.batches || claims(e.keys) {
		return false
	}
	if !a.unbatched.IsZero() && time.Now().Before(a.unbatched) {
		return false
	}
	if e.empty() && !a.batch.scheduled {
		return false // there is nothing to wait for, so spare the copies
	}
	for i := range e.results {
		o := &e.results[i].output
		if !o.forwards() && !detach.Reply(&o.Message) {
			return false
		}
	}
	return true
}

// stopBatching makes the identity's next activations save each step separately for a while. The store
// has refused a step, and in a batch, each further refusal would make the steps after it run again.
func (a *activation) stopBatching() {
	const duration = 2 * maxRetryDelay // outlasts the backoff of a posted message
	until, at := time.Now().Add(duration), a.client.place
	a.refusals.Store(at, until)
	time.AfterFunc(duration, func() { a.refusals.CompareAndDelete(at, until) })
}

// beforeWork prepares the batch for the actor to be busy with another message, which may take any time.
func (a *activation) beforeWork() {
	if b := &a.batch; !b.began.IsZero() && b.timer == nil {
		b.timer = time.AfterFunc(overdueAfter-time.Since(b.began), a.commitOverdue)
	}
}

// flushLater commits the batch after the messages that are in the mailbox now.
// The argument first reports whether the batch has just begun.
func (a *activation) flushLater(first bool) {
	b := &a.batch
	if first {
		b.began, b.timer = time.Now(), nil // any earlier timer has fired
	}
	if !b.scheduled {
		b.scheduled = true
		a.later(func() {
			b.scheduled = false
			a.flush()
		})
	}
}

// commitOverdue commits the batch from the timer's goroutine, unless the actor is about to.
func (a *activation) commitOverdue() {
	b := &a.batch
	a.mu.Lock()
	if b.claimed || b.saving != nil || len(b.entries) == 0 {
		a.mu.Unlock()
		return
	}
	entries, done := b.entries, a.home.System().NewFuture(0)
	b.entries, b.saving = nil, done
	a.mu.Unlock()
	if a.commit(entries); a.gate != nil && a.failed() == nil {
		a.gate.ReleaseKept()
	}
	a.mu.Lock()
	b.saving = nil
	a.mu.Unlock()
	done.Complete(true)
}

// unsaved reports whether any steps are waiting for a commit.
func (a *activation) unsaved() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.batch.entries) > 0
}

// commitWaiting claims the batch and commits it. It reports whether its last step has left the
// state unusable.
func (a *activation) commitWaiting() (stop bool) {
	a.lockBatch()
	entries := a.batch.entries
	a.batch.entries = nil
	a.mu.Unlock()
	stop = len(entries) > 0 && entries[len(entries)-1].stop
	a.commit(entries)
	return stop
}

// flush commits the batch and acts on its outcomes. It returns false if the activation can save
// nothing more.
func (a *activation) flush() bool {
	b := &a.batch
	if b.timer != nil {
		b.timer.Stop()
	}
	b.began, b.timer = time.Time{}, nil
	stop := a.commitWaiting()
	if a.retiring && a.manual && a.current == nil && a.state.modified() {
		a.retiring = false // replacing it would lose the changes that were made while it waited
	}
	a.mu.Lock()
	handled, failure, retires := b.handled, a.failure, a.retiring && !a.requests.hasStashedKey() && !a.inbox.hasStashedMark()
	b.handled, b.claimed = nil, false
	a.mu.Unlock()
	if b.holding && a.current == nil {
		if a.gate != nil {
			a.gate.ReleaseOutput(failure == nil)
		}
		b.holding = false
	}
	if failure == nil && (stop || retires && a.continuations == 0 && a.current == nil) {
		failure = errReplaced
		a.fail(failure)
	}
	a.inbox.settle(a.home, handled, failure != nil)
	return failure == nil
}

// commit saves entries in one transaction, and reports their outcomes.
func (a *activation) commit(entries []*entry) {
	if len(entries) == 0 {
		return
	}
	last := entries[len(entries)-1]
	if a.failed() != nil && !last.attempted {
		a.abort(entries, errEarlierSave)
		return
	}
	all := &last.changes
	if len(entries) > 1 {
		all = new(changes)
		for _, e := range entries {
			all.add(&e.changes)
		}
	}
	err := last.saveErr
	if !all.empty() {
		if !last.attempted {
			err = a.timedSave(last.ctx, all)
		}
		a.noteLate(entries)
		a.timeSave(entries, all, err)
	}
	switch {
	case err == nil:
		a.release(entries)
	case errors.Is(err, ErrRefused) && len(entries) > 1: // find the step that is at fault
		for i := range entries {
			a.commit(entries[i : i+1])
		}
	default:
		if errors.Is(err, ErrRefused) {
			a.stopBatching()
		}
		a.fail(err)
		a.abort(entries, err)
	}
}
