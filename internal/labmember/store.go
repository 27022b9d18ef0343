package labmember

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime/debug"
	"sync/atomic"

	"github.com/protocluster/workshop/internal/wholewire"
)

// maxStoreCalls is far more than a correct wallet makes for one request.
const maxStoreCalls = 300

// A Store is the store of the exercise Wallet, whose state is S. This package imports no exercise, because one that
// doesn't compile must not stop the labs of the others.
type Store[S any] interface {
	Load(ctx context.Context) (S, error)
	Save(ctx context.Context, next S) error
}

// A MemoryStore is a [Store] that no other activation sees.
type MemoryStore[S any] struct{ State S }

// Load implements [Store].
func (m *MemoryStore[S]) Load(context.Context) (S, error) { return m.State, nil }

// Save implements [Store].
func (m *MemoryStore[S]) Save(_ context.Context, next S) error {
	m.State = next
	return nil
}

// An ObservedStore reports a wallet's calls to a [Store], and can pause inside Save.
type ObservedStore[S any] struct {
	Store   Store[S]
	Process *Process

	calls atomic.Int64 // for the current request
}

// BeginRequest restarts the count by which o recognizes a wallet that retries forever.
func (o *ObservedStore[S]) BeginRequest() { o.calls.Store(0) }

// Load implements [Store].
func (o *ObservedStore[S]) Load(ctx context.Context) (S, error) {
	o.countCall()
	state, err := o.Store.Load(ctx)
	o.Process.Report(wholewire.Event{Kind: wholewire.Loaded, Text: describe(state), Error: ErrorText(err)})
	return state, err
}

// Save implements [Store].
func (o *ObservedStore[S]) Save(ctx context.Context, next S) error {
	o.countCall()
	o.Process.Reach(wholewire.AtSave)
	err := o.Store.Save(ctx, next)
	o.Process.Report(wholewire.Event{Kind: wholewire.Saved, Text: describe(next), Error: ErrorText(err)})
	return err
}

// countCall stops a wallet that keeps calling the store. An inspection would miss it, because it mostly waits for Consul.
func (o *ObservedStore[S]) countCall() {
	if o.calls.Add(1) <= maxStoreCalls {
		return
	}
	for _, f := range framesOf(string(debug.Stack())) {
		if !f.isHost {
			o.Process.Report(wholewire.Event{Kind: wholewire.Stuck, Function: f.function, Text: f.place, Count: maxStoreCalls})
			break
		}
	}
	select {} // until the lab kills the process
}

// describe returns the balance in a state. The learner may have removed that field.
func describe(state any) string {
	var fields struct{ Balance *int64 }
	if text, err := json.Marshal(state); err != nil || json.Unmarshal(text, &fields) != nil || fields.Balance == nil {
		return "the state"
	}
	return fmt.Sprint("$", *fields.Balance)
}
