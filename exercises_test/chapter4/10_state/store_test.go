package state_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	state "github.com/protocluster/workshop/chapters/chapter4/10_state"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

var (
	savings  = cluster.NewClusterIdentity("account", "savings")
	errStore = errors.New("the store is unavailable")
)

// fault describes how one call to the store fails.
type fault string

const (
	none   fault = ""
	before fault = "fails"                 // the call has no effect
	after  fault = "is applied, but fails" // the response is lost
	late   fault = "is applied, but times out"
)

// store is a scripted state.Store. Load takes 20ms. Save takes 10ms plus a microsecond
// per version, which keeps the order deterministic if an account issues saves without
// waiting for them.
type store struct {
	s     *story.Story
	over  chan struct{}
	quiet atomic.Bool // omits successful saves from the trace

	mu        sync.Mutex
	snapshots map[cluster.Identity]state.Snapshot
	loads     []fault // faults for the upcoming calls
	saves     []fault
	saved     int // calls to Save, successful or not
}

func newStore(t *testing.T, s *story.Story) *store {
	st := &store{s: s, over: make(chan struct{}), snapshots: make(map[cluster.Identity]state.Snapshot)}
	t.Cleanup(func() { close(st.over) })
	return st
}

func (st *store) Load(ctx context.Context, id cluster.Identity) (state.Snapshot, error) {
	if err := st.wait(ctx, 20*time.Millisecond); err != nil {
		return state.Snapshot{}, err
	}
	st.mu.Lock()
	defer st.mu.Unlock()
	s := st.snapshots[id]
	if what := next(&st.loads); what != none {
		st.s.Note("store", "Load %s", what)
		return state.Snapshot{}, errStore
	}
	st.s.Note("store", "Load: version %d", s.Version)
	return s, nil
}

func (st *store) Save(ctx context.Context, id cluster.Identity, s state.Snapshot) error {
	if err := st.wait(ctx, 10*time.Millisecond+time.Duration(s.Version)*time.Microsecond); err != nil {
		return err
	}
	st.mu.Lock()
	defer st.mu.Unlock()
	st.saved++
	what := next(&st.saves)
	if what == before {
		st.s.Note("store", "Save of version %d %s", s.Version, what)
		return errStore
	}
	if now := st.snapshots[id].Version; s.Version != now+1 {
		st.s.Note("store", "Save of version %d: stale", s.Version)
		return fmt.Errorf("version %d after %d: %w", s.Version, now, state.ErrStale)
	}
	st.snapshots[id] = state.Snapshot{Version: s.Version, Data: append([]byte(nil), s.Data...)}
	if what != none {
		st.s.Note("store", "Save of version %d %s", s.Version, what)
		return map[fault]error{after: errStore, late: context.DeadlineExceeded}[what]
	}
	if !st.quiet.Load() {
		st.s.Note("store", "Save of version %d", s.Version)
	}
	return nil
}

func (st *store) wait(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-st.over:
		return errStore
	}
}

// next removes and returns the first fault in script.
func next(script *[]fault) fault {
	if len(*script) == 0 {
		return none
	}
	first := (*script)[0]
	*script = (*script)[1:]
	return first
}

// script sets the faults for the upcoming calls.
func (st *store) script(loads, saves []fault) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.loads, st.saves = loads, saves
}

func (st *store) put(s state.Snapshot) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.snapshots[savings] = s
}

// stored returns the current snapshot and the number of calls to Save.
func (st *store) stored() (s state.Snapshot, saves int) {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.snapshots[savings], st.saved
}

// connection is one activation's view of the store. It draws the activation's loads and saves.
type connection struct {
	*store
	who string
}

func (c connection) Load(ctx context.Context, id cluster.Identity) (state.Snapshot, error) {
	c.s.Draw(story.Message(c.who, "store", "loads"))
	return c.store.Load(ctx, id)
}

func (c connection) Save(ctx context.Context, id cluster.Identity, s state.Snapshot) error {
	c.s.Draw(trace.Event{Kind: trace.Message, Lane: c.who, To: "store", Text: fmt.Sprint("saves version ", s.Version)})
	return c.store.Save(ctx, id, s)
}

// bank creates activations of a single account.
type bank struct {
	t *testing.T
	s *story.Story
	*store
}

func newBank(t *testing.T, s *story.Story) *bank { return &bank{t, s, newStore(t, s)} }

// open returns a new activation that has loaded its state.
func (b *bank) open(who string) *state.Account {
	b.t.Helper()
	a := state.NewAccount(savings, connection{b.store, who})
	b.s.Draw(trace.Event{Kind: trace.Start, Lane: who, Text: "starts"})
	b.s.NoteAs(trace.Event{Lane: who, Routine: true}, who, "loads") // connection draws it
	b.s.Need(a.Load(b.t.Context()), story.Failure{Happened: "Load failed although the store is healthy.", Lesson: "Decode the stored snapshot. If there is none, the account is empty.", Read: "what-to-write"})
	return a
}

// deposit applies a deposit and adds the result to the trace.
func (b *bank) deposit(who string, a *state.Account, request string, amount int64) (state.Balance, error) {
	b.s.NoteAs(story.Message("client", who, fmt.Sprintf("deposit %s %+d", request, amount)), who, "gets %s %+d", request, amount)
	got, err := a.Apply(b.t.Context(), state.Deposit{Request: request, Amount: amount})
	if err != nil {
		b.s.NoteAs(story.Reply(who, "client", nil, err), who, "%s: error", request)
		return got, err
	}
	b.s.NoteAs(story.Message(who, "client", ""), who, "%s: balance %d", request, got.Amount)
	return got, nil
}

// gets applies a valid deposit, and fails the test unless the reply is want.
func (b *bank) gets(who string, a *state.Account, request string, amount int64, want state.Balance, f story.Failure) {
	b.t.Helper()
	got, err := b.deposit(who, a, request, amount)
	if err != nil || got != want {
		f.Got, f.Want = fmt.Sprintf("%+v, error %v", got, err), fmt.Sprintf("%+v", want)
		switch f.Misconception {
		case "executes-each-copy", "remembers-in-memory":
			f = f.If(got.Version > want.Version)
		case "a-number-is-a-float", "counts-what-was-not-saved":
			f = f.If(got.Amount != want.Amount && err == nil)
		}
		b.s.Fatal(f)
	}
}
