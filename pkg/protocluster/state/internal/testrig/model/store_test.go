package model_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// A faultyStore is a memory store that injects the fault of each trial, and fits the delivery of
// posted messages and reminders into the lab's timeline.
type faultyStore struct {
	*memory.Store
	lab *lab
}

// A saveID is the same in all attempts of one save.
type saveID struct{ writer, version uint64 }

var errUnconfirmed = errors.New("the store's response was lost")

// Save implements [state.Store].
func (s faultyStore) Save(ctx context.Context, c *driver.Change) error {
	t := s.lab.trials[c.ID]
	if t == nil || s.lab.until(0) > 0 {
		return s.Store.Save(ctx, c)
	}
	poisoned := func(v driver.Value) bool { return bytes.ContainsRune(v.JSON, '!') }
	poisonedEntry := func(e driver.MapEntry) bool { return bytes.ContainsRune(e.JSON, '!') }
	if !c.Keep && poisoned(c.State) || slices.ContainsFunc(c.Events, poisoned) || slices.ContainsFunc(c.MapEntries, poisonedEntry) {
		t.record(event{what: saveRefused}, "")
		return fmt.Errorf("%w: the change contains poison", state.ErrRefused)
	}
	affected, first := t.attempt(saveID{c.Writer, c.Version})
	if !affected || t.fault == hiccup && !first {
		return s.Store.Save(ctx, c)
	}
	if first && t.fault != hiccup {
		t.record(event{what: saveFails}, "")
	}
	if t.outlastsFault(first) {
		return s.Store.Save(ctx, c)
	}
	if !first {
		<-ctx.Done() // two slow retries cost less than thirty quick ones
	}
	switch t.fault {
	case down:
		return fmt.Errorf("%w: the store is down", actor.ErrNotDelivered)
	case takeover:
		return state.ErrStale
	}
	_ = s.Store.Save(ctx, c) // the response is lost
	return errUnconfirmed
}

// attempt notes an attempt of a save. It reports whether the fault affects the save, and whether
// the attempt is its first. The repeats at the end of a history are free of faults.
func (t *trial) attempt(id saveID) (affected, first bool) {
	t.update(func() {
		t.shared, t.unsaved = t.shared || t.unsaved > 1, 0
		if first = !slices.Contains(t.saves, id); first {
			t.saves = append(t.saves, id)
		}
		affected = slices.Index(t.saves, id)+1 == t.save && !slices.Contains(t.schedule, event{what: repeats})
	})
	return affected, first
}

// outlastsFault reports whether the affected save is still retried after that of a request would have given up. The fault then ends.
func (t *trial) outlastsFault(first bool) (outlasts bool) {
	t.update(func() {
		if first {
			t.faultEnds = time.Now().Add(storeclient.Timeout)
		}
		outlasts = !time.Now().Before(t.faultEnds)
		if i := slices.Index(t.schedule, event{what: saveFails}); outlasts && i >= 0 {
			t.schedule[i].what = saveStalls
		}
	})
	return outlasts
}

// Inbox implements [driver.EffectStore]. The first read takes until all messages have been posted.
func (s faultyStore) Inbox(ctx context.Context, q driver.InboxQuery) (driver.InboxPage, error) {
	if d := s.lab.until(queued); d > 0 {
		<-time.After(d)
	}
	return s.Store.Inbox(ctx, q)
}

// Postpone implements [driver.EffectStore]. It records the number of attempts, and lets the retry period run out in time for
// attempt number maxAttempts to be the last.
func (s faultyStore) Postpone(ctx context.Context, m driver.Message) error {
	if t := s.lab.trials[m.To]; t != nil {
		i := s.lab.indexOf(m)
		t.update(func() { t.got.results[i].attempts = m.Attempts })
	}
	if failure := callstatus.ParseFailure(m.Error); m.Attempts == maxAttempts-1 && !failure.Until.IsZero() {
		failure.Since, failure.Until = time.Now().Add(-failure.Until.Sub(failure.Since)), time.Now()
		m.Error = failure.String()
	}
	m.Wake = s.retryTime(m.Wake)
	return s.Store.Postpone(ctx, m)
}

// Settle implements [state.Store].
func (s faultyStore) Settle(ctx context.Context, reminders []driver.Reminder) error {
	reminders = slices.DeleteFunc(slices.Clone(reminders), s.crashesBeforeCompletion)
	for i, r := range reminders {
		reminders[i].Wake = s.retryTime(r.Wake)
	}
	return s.Store.Settle(ctx, reminders)
}

// crashesBeforeCompletion reports whether r completes a reminder on a member that is about to crash, which then loses that update.
func (s faultyStore) crashesBeforeCompletion(r driver.Reminder) bool {
	t := s.lab.trials[r.ID]
	return t != nil && t.fault == crash && r.At.IsZero() && s.lab.until(disruption) > 0
}

// retryTime replaces a random backoff with a short and predictable one.
func (s faultyStore) retryTime(wake time.Time) time.Time {
	if wake.IsZero() {
		return wake
	}
	return time.Now().Add(max(s.lab.until(retries), 100*time.Millisecond)).Truncate(time.Millisecond)
}
