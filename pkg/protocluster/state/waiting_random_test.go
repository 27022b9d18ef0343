package state_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// This file runs random calls that overlap. Each parcel of a depot is on one shelf. The calls scan it, move it, copy it to places that
// no call reads, and keep pointers into it while they wait. Once all calls have ended, the stored parcel must include the scans of every
// successful step.

func TestState_RandomWaitingCallsLoseNoChange(t *testing.T) {
	t.Run("without an index", func(t *testing.T) { runDepotCalls[int](t) })
	t.Run("with an index", func(t *testing.T) { runDepotCalls[map[int]*parcel](t) })
	t.Run("batched", func(t *testing.T) { runDepotCalls[int](t, state.BatchCommits()) })
}

// runDepotCalls runs the calls of each seed on a grain of their own.
func runDepotCalls[Cache any](t *testing.T, opts ...cluster.KindOption) {
	t.Helper()
	seeds := 60
	if soak.Long() {
		seeds = 2000
	}

	store := memory.New()
	opts = slices.Insert(opts, 0, state.Keep(store, state.Type[depot[Cache]]{}))
	statefixture.RunScript(t, func(s statefixture.Script) {
		for _, seed := range soak.Seeds(s, seeds) {
			r := newDepotRun[Cache](s, seed)
			r.fill()
			r.interleaveCalls()
			r.checkStored(store)
		}
	}, statefixture.Scripted(runDepotHandler, opts...))
}

// A depotHandler is like a statefixture.Step, but answers its call itself, so that a continuation can fail.
type depotHandler func(actor.Context)

func runDepotHandler(ctx actor.Context) {
	if handle, ok := ctx.Message().(depotHandler); ok {
		handle(ctx)
	}
}

// A parcel counts its scans behind each sort of reference.
type parcel struct {
	ID      int
	Scans   int
	Labels  []*parcelLabel
	ScansAt map[string]int

	unstoredScans int `json:"-"`
}

type parcelLabel struct{ Scans int }

// scanner returns a function that scans p through the references that p has now.
func (p *parcel) scanner() func() {
	label := p.Labels[len(p.Labels)-1]
	scansAt := p.ScansAt
	return func() {
		p.Scans++
		p.unstoredScans++
		label.Scans++
		scansAt["gate"]++
	}
}

func (p *parcel) labelScans() (sum int) {
	for _, label := range p.Labels {
		sum += label.Scans
	}
	return sum
}

const depotParcels = 2

// A depot has every sort of place for a parcel and for its copies.
type depot[Cache any] struct {
	Last          *parcel                // a copy
	Log           state.Map[int, parcel] // copies
	First, Second state.Map[int, parcel]
	ByID          map[int]*parcel
	List          []*parcel
	Left, Right   *parcel
	History       []parcel // copies

	Cache Cache `json:"-"` // stays zero; its type alone makes it an index into the state
}

// A depotShelf is a place in which one parcel can be. Setting it to nil removes the parcel.
type depotShelf struct {
	name string
	get  func() *parcel
	set  func(*parcel)
}

const depotShelves = 5

// shelves returns the places for the parcel with the given ID.
func (d *depot[C]) shelves(id int) [depotShelves]depotShelf {
	field := [depotParcels]**parcel{&d.Left, &d.Right}[id]
	hasID := func(p *parcel) bool { return p.ID == id }
	setInList := func(p *parcel) {
		d.List = slices.DeleteFunc(d.List, hasID)
		if p != nil {
			d.List = append(d.List, p)
		}
	}

	return [...]depotShelf{
		{"First", func() *parcel { return d.First.Get(id) }, func(p *parcel) { d.First.Set(id, p) }},
		{"Second", func() *parcel { return d.Second.Get(id) }, func(p *parcel) { d.Second.Set(id, p) }},
		{"ByID", func() *parcel { return d.ByID[id] }, func(p *parcel) { d.ByID[id] = p }},
		{"List", func() *parcel { return d.List[slices.IndexFunc(d.List, hasID)] }, setInList},
		{"its field", func() *parcel { return *field }, func(p *parcel) { *field = p }},
	}
}

// A depotModel is what the test expects of each parcel.
type depotModel [depotParcels]struct{ shelf, scans int }

// A stepEnding says how a handler or continuation ends.
type stepEnding string

const (
	stepSucceeds stepEnding = "succeeds"
	stepFails    stepEnding = "fails"
	stepWaits    stepEnding = "waits"
)

var errStepFails = errors.New("the step fails")

// A depotCall is a call that has not ended.
type depotCall struct {
	name   string
	held   []heldParcel
	resume chan stepEnding // starts its continuation
	result chan error
}

type heldParcel struct {
	id   int
	scan func()
}

// A depotRun makes the calls of one seed. The test's goroutine and the actor take turns to use it.
type depotRun[Cache any] struct {
	statefixture.Script

	id      cluster.Identity
	random  *rand.Rand
	model   depotModel
	waiting []*depotCall
	stepped chan struct{} // ends the actor's turn
	trace   strings.Builder
}

func newDepotRun[C any](s statefixture.Script, seed int) *depotRun[C] {
	r := &depotRun[C]{
		Script:  s,
		id:      cluster.Identity{Kind: statefixture.Ada().Kind, Identity: strconv.Itoa(seed)},
		random:  rand.New(rand.NewPCG(uint64(seed), 1)),
		stepped: make(chan struct{}),
	}
	r.notef("seed %d", seed)
	return r
}

func (r *depotRun[C]) notef(format string, args ...any) { fmt.Fprintf(&r.trace, format+"\n", args...) }

func (r *depotRun[C]) request(handle depotHandler) error {
	_, err := cluster.Request[any](r.Context(), r.Node.Cluster, r.id, handle)
	return err
}

// shelfOf returns the shelf on which the model has a parcel.
func (r *depotRun[C]) shelfOf(d *depot[C], id int) depotShelf {
	return d.shelves(id)[r.model[id].shelf]
}

// fill puts each parcel on a random shelf.
func (r *depotRun[C]) fill() {
	err := r.request(func(ctx actor.Context) {
		d := state.Of[depot[C]](ctx)
		d.ByID = map[int]*parcel{}
		for id := range depotParcels {
			r.place(d, &parcel{ID: id, Labels: []*parcelLabel{{}}, ScansAt: map[string]int{"gate": 0}})
		}
		ctx.Respond(true)
	})
	require.NoError(r, err)
}

// interleaveCalls starts and resumes calls in a random order, and then lets those succeed that still wait.
func (r *depotRun[C]) interleaveCalls() {
	const steps = 9
	endings := []stepEnding{stepSucceeds, stepSucceeds, stepFails, stepWaits, stepWaits, stepWaits}
	for i := range steps {
		ending := endings[r.random.IntN(len(endings))]
		if len(r.waiting) > 0 && r.random.IntN(3) == 0 {
			r.resumeCall(ending)
		} else {
			r.startCall(fmt.Sprint("call ", i), ending)
		}
	}

	for len(r.waiting) > 0 {
		r.resumeCall(stepSucceeds)
	}
}

func (r *depotRun[C]) startCall(name string, ending stepEnding) {
	call := &depotCall{name: name, resume: make(chan stepEnding), result: make(chan error, 1)}
	go func() {
		call.result <- r.request(func(ctx actor.Context) { r.step(ctx, call, ending) })
	}()
	r.awaitStep(call, ending)
}

func (r *depotRun[C]) resumeCall(ending stepEnding) {
	i := r.random.IntN(len(r.waiting))
	call := r.waiting[i]
	r.waiting = slices.Delete(r.waiting, i, i+1)

	call.resume <- ending
	r.awaitStep(call, ending)
}

// awaitStep waits until call has ended or waits too.
func (r *depotRun[C]) awaitStep(call *depotCall, ending stepEnding) {
	select {
	case <-r.stepped:
		synctest.Wait()
	case <-time.After(time.Minute):
		r.Fatalf("%s has not run after %s", call.name, &r.trace)
	}

	switch ending {
	case stepSucceeds:
		require.NoError(r, <-call.result, r.trace.String())
	case stepFails:
		require.ErrorContains(r, <-call.result, errStepFails.Error(), r.trace.String())
	case stepWaits:
		r.waiting = append(r.waiting, call)
	}
}

// step is the handler of call, and each of its continuations.
func (r *depotRun[C]) step(ctx actor.Context, call *depotCall, ending stepEnding) {
	r.notef("%s %s after this:", call.name, ending)
	before := r.model
	r.scanHeld(call)
	for range r.random.IntN(4) {
		r.act(state.Of[depot[C]](ctx), call)
	}

	switch ending {
	case stepSucceeds:
		ctx.Respond(true)
	case stepFails:
		r.model = before
		ctx.Respond(errStepFails)
	case stepWaits:
		actor.Reenter(ctx, call.awaitResume, func(next stepEnding, err error) {
			if err == nil {
				r.step(ctx, call, next)
			}
		})
	}
	r.stepped <- struct{}{}
}

func (c *depotCall) awaitResume(ctx context.Context) (stepEnding, error) {
	select {
	case ending := <-c.resume:
		return ending, nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// scanHeld scans most of the parcels that the earlier steps of call have held.
func (r *depotRun[C]) scanHeld(call *depotCall) {
	for _, held := range call.held {
		if r.random.IntN(3) > 0 {
			r.notef("\tscan the held parcel %d", held.id)
			held.scan()
			r.model[held.id].scans++
		}
	}
}

// act does a random thing to a random parcel.
func (r *depotRun[C]) act(d *depot[C], call *depotCall) {
	id := r.random.IntN(depotParcels)
	shelf := r.shelfOf(d, id)
	p := shelf.get()

	switch r.random.IntN(6) {
	case 0:
		r.notef("\tscan parcel %d", id)
		p.scanner()()
		r.model[id].scans++
	case 1:
		shelf.set(nil)
		r.place(d, p)
	case 2:
		r.addCopy(d, p)
	case 3:
		r.notef("\tadd a label to parcel %d", id)
		p.Labels = append(p.Labels, new(parcelLabel))
	default:
		r.notef("\thold parcel %d", id)
		call.held = append(call.held, heldParcel{id, p.scanner()})
	}
}

// place puts p on a random shelf.
func (r *depotRun[C]) place(d *depot[C], p *parcel) {
	r.model[p.ID].shelf = r.random.IntN(depotShelves)
	shelf := r.shelfOf(d, p.ID)
	r.notef("\tput parcel %d in %s", p.ID, shelf.name)
	shelf.set(p)
}

// addCopy stores p, or a shallow copy of it, in a second place.
func (r *depotRun[C]) addCopy(d *depot[C], p *parcel) {
	switch r.random.IntN(4) {
	case 0:
		r.notef("\tpoint Last to parcel %d", p.ID)
		d.Last = p
	case 1:
		r.notef("\tpoint Log to parcel %d", p.ID)
		d.Log.Set(p.ID, p)
	case 2:
		r.notef("\tcopy parcel %d to Log", p.ID)
		d.Log.Set(p.ID, new(*p))
	default:
		r.notef("\tcopy parcel %d to History", p.ID)
		d.History = append(d.History, *p)
	}
}

// checkStored compares the stored parcels with the model.
func (r *depotRun[C]) checkStored(store state.Store) {
	var stored depot[C]
	record := statefixture.Record(r.T, store, r.id)
	require.NoError(r, json.Unmarshal(record.State.JSON, &stored))

	for id, want := range r.model {
		p := r.shelfOf(&stored, id).get()
		require.NotNil(r, p, "parcel %d after %s", id, &r.trace)

		got := []int{p.Scans, p.labelScans(), p.ScansAt["gate"]}
		require.Equal(r, slices.Repeat([]int{want.scans}, len(got)), got, "the scans of parcel %d after %s", id, &r.trace)
	}
}
