package testkit

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// A capturingStore keeps posted messages and scheduled calls to itself, so that they are never delivered.
type capturingStore struct {
	*memory.Store

	loaded atomic.Bool // a kind uses the store

	mu                sync.Mutex
	posted, scheduled []capturedCall
}

// capturedCall is a posted message, or a scheduled call whose ID is the name of its reminder.
type capturedCall struct {
	driver.Message

	delay, every time.Duration
}

// Load implements [state.Store].
func (s *capturingStore) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	s.loaded.Store(true)
	return s.Store.Load(ctx, id, token)
}

// Save implements [state.Store].
func (s *capturingStore) Save(ctx context.Context, c *driver.Change) error {
	return s.apply(ctx, c, s.Store.Save, false)
}

// Erase implements [driver.Store].
func (s *capturingStore) Erase(ctx context.Context, c *driver.Change) error {
	return s.apply(ctx, c, s.Store.Erase, true)
}

func (s *capturingStore) apply(ctx context.Context, c *driver.Change, save func(context.Context, *driver.Change) error, erases bool) error {
	rest := *c
	rest.Posted = nil
	rest.Appointments = slices.DeleteFunc(slices.Clone(c.Appointments), func(r driver.Reminder) bool {
		_, scheduled := grains.ParseScheduledCall(r.Name)
		return scheduled
	})
	if err := save(ctx, &rest); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now().Truncate(time.Millisecond)
	s.posted = slices.DeleteFunc(s.posted, func(m capturedCall) bool { return erases && m.To == c.ID && (m.Delayed || m.From == c.ID) })
	for _, m := range c.Posted {
		if !strings.HasPrefix(m.Payload.Type, callstatus.PlaceholderPrefix) { // the library's record of an unfinished reminder
			s.posted = append(s.posted, capturedCall{m, max(m.Due.Sub(now), 0), 0})
		}
	}
	s.scheduled = slices.DeleteFunc(s.scheduled, func(m capturedCall) bool { return erases && m.From == c.ID })
	for _, r := range c.Appointments {
		s.scheduled = slices.DeleteFunc(s.scheduled, func(m capturedCall) bool { return m.From == r.ID && m.ID == r.Name })
		if call, ok := grains.ParseScheduledCall(r.Name); ok && !r.At.IsZero() {
			m := driver.Message{ID: r.Name, From: r.ID, To: r.ID, Method: call.Method,
				Payload: driver.Payload{Type: call.Type, Data: call.Data}}
			s.scheduled = append(s.scheduled, capturedCall{m, max(r.At.Sub(now), 0), r.Every})
		}
	}
	return nil
}

// from returns the messages of one sender.
func (s *capturingStore) from(id cluster.Identity) []capturedCall {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Concat(s.posted, s.scheduled), func(m capturedCall) bool { return m.From != id })
}
