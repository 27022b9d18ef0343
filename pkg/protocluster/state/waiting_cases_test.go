package state_test

import (
	"encoding/json"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A waitingCase is a series of calls to a grain with the state S. One of them waits, while another rearranges the state.
type waitingCase[S any] struct {
	name      string
	prepare   func(*S)
	hold      func(*S) *bill // begins the waiting call, whose continuation pays the result; if nil, that call only waits
	meanwhile func(*S)
	afterward func(*S) // if not nil, it runs once the waiting call has ended
	want      string   // the stored state
}

type bill struct {
	ID   int
	Paid bool `json:",omitzero"`
}

func threeBills() []*bill { return []*bill{{ID: 1}, {ID: 2}, {ID: 3}} }

func runWaitingCases[S any](t *testing.T, cases []waitingCase[S]) {
	t.Helper()
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) { c.run(t) })
	}
}

func (c waitingCase[S]) run(t *testing.T) {
	t.Helper()
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { c.prepare(state.Of[S](ctx)) })
		s.Do(c.wait)
		s.Do(func(ctx actor.Context) { c.meanwhile(state.Of[S](ctx)) })

		testkit.Advance(2 * time.Second) // the waiting call ends, and the grain stays active
		if c.afterward != nil {
			s.Do(func(ctx actor.Context) { c.afterward(state.Of[S](ctx)) })
		}

		stored := statefixture.Record(s.T, store, statefixture.Ada())
		assert.JSONEq(s, c.want, string(stored.State.JSON))
	}, statefixture.Scripted(nil, state.Keep(store, state.Type[S]{})))
}

// wait is the handler of the waiting call.
func (c waitingCase[S]) wait(ctx actor.Context) {
	if c.hold == nil {
		later(ctx, func() {})
		return
	}

	held := c.hold(state.Of[S](ctx))
	later(ctx, func() { held.Paid = true })
}

func TestState_WaitingCallKeepsAnElementOfAQueue(t *testing.T) {
	type desk struct {
		Current                 *bill   `json:",omitzero"`
		Running, Queue, History []*bill `json:",omitzero"`
	}
	fillQueue := func(d *desk) { d.Queue = threeBills() }

	runWaitingCases(t, []waitingCase[desk]{
		{
			name:      "the queue is split",
			prepare:   fillQueue,
			hold:      func(d *desk) *bill { return d.Queue[2] },
			meanwhile: func(d *desk) { d.Running, d.Queue = d.Queue[:1], d.Queue[1:] },
			want:      `{"Running": [{"ID":1}], "Queue": [{"ID":2}, {"ID":3,"Paid":true}]}`,
		},
		{
			name:      "the queue is kept, and shortened",
			prepare:   fillQueue,
			hold:      func(d *desk) *bill { return d.Queue[0] },
			meanwhile: func(d *desk) { d.History, d.Queue = d.Queue, slices.Clip(d.Queue[:1]) },
			want:      `{"Queue": [{"ID":1,"Paid":true}], "History": [{"ID":1,"Paid":true}, {"ID":2}, {"ID":3}]}`,
		},
		{
			name:    "the element moves to two places",
			prepare: fillQueue,
			hold:    func(d *desk) *bill { return d.Queue[0] },
			meanwhile: func(d *desk) {
				d.Current, d.Queue = d.Queue[0], d.Queue[1:]
				d.History = append(d.History, d.Current)
			},
			want: `{"Current": {"ID":1,"Paid":true}, "Queue": [{"ID":2}, {"ID":3}], "History": [{"ID":1,"Paid":true}]}`,
		},
	})
}

func TestState_WaitingCallKeepsAnElementOfAQueueOfValues(t *testing.T) {
	type desk struct{ Running, Queue []bill }

	runWaitingCases(t, []waitingCase[desk]{
		{
			name:      "the queue is split",
			prepare:   func(d *desk) { d.Queue = []bill{{ID: 1}, {ID: 2}, {ID: 3}} },
			hold:      func(d *desk) *bill { return &d.Queue[2] },
			meanwhile: func(d *desk) { d.Running, d.Queue = d.Queue[:1], d.Queue[1:] },
			want:      `{"Running": [{"ID":1}], "Queue": [{"ID":2}, {"ID":3,"Paid":true}]}`,
		},
		{
			name:      "the queue is handed over and truncated",
			prepare:   func(d *desk) { d.Queue = []bill{{ID: 1}, {ID: 2}} },
			hold:      func(d *desk) *bill { return &d.Queue[1] },
			meanwhile: func(d *desk) { d.Running, d.Queue = d.Queue, d.Queue[:0] },
			want:      `{"Running": [{"ID":1}, {"ID":2,"Paid":true}], "Queue": []}`,
		},
	})
}

func TestMap_WaitingCallKeepsAValueThatAnotherOneTakesAndPutsBack(t *testing.T) {
	type desk struct {
		Queue, Log []*bill `json:",omitzero"`
		Last       *bill   `json:",omitzero"`
		Filed      state.Map[int, bill]
	}
	for want, file := range map[string]func(*desk, *bill){
		`{"Filed": {"1": {"ID":1,"Paid":true}}}`: func(d *desk, b *bill) { d.Filed.Set(1, b) },
		`{"Filed": {}, "Log": [{"ID":1,"Paid":true}], "Last": {"ID":1,"Paid":true}}`: func(d *desk, b *bill) {
			d.Log, d.Last = []*bill{b}, b
		},
	} {
		store := memory.New()
		statefixture.RunScript(t, func(s statefixture.Script) {
			s.Do(func(ctx actor.Context) {
				b := &bill{ID: 1}
				state.Of[desk](ctx).Queue = []*bill{b}
				ctx.ReenterAfter(ctx.System().NewFuture(2*time.Second), func(any, error) { b.Paid = true })
			})
			s.Do(func(ctx actor.Context) {
				d := state.Of[desk](ctx)
				b := d.Queue[0]
				d.Queue = nil
				later(ctx, func() { file(d, b) })
			})
			runtime.GC()
			testkit.Advance(3 * time.Second)

			assert.JSONEq(s, want, string(statefixture.Record(s.T, store, statefixture.Ada()).State.JSON))
		}, statefixture.Scripted(nil, state.Keep(store, state.Type[desk]{})))
	}
}

// encodedBills is a collection that the library can't look into.
type encodedBills []*bill

func (b encodedBills) MarshalJSON() ([]byte, error) { return json.Marshal([]*bill(b)) }

func TestMap_WaitingCallKeepsAnElementBehindAMarshaler(t *testing.T) {
	type desk struct{ Queue encodedBills }
	type office struct{ Desks state.Map[int, desk] }

	runWaitingCases(t, []waitingCase[office]{
		{
			name:      "the queue grows",
			prepare:   func(o *office) { o.Desks.Set(1, &desk{encodedBills{{ID: 1}}}) },
			hold:      func(o *office) *bill { return o.Desks.Get(1).Queue[0] },
			meanwhile: func(o *office) { o.Desks.Get(1).Queue = append(o.Desks.Get(1).Queue, &bill{ID: 2}) },
			want:      `{"Desks": {"1": {"Queue": [{"ID":1,"Paid":true}, {"ID":2}]}}}`,
		},
	})
}

// A sender's value may be allocated where a part of the state was when the call began to wait.
func TestMap_WaitingCallBorrowsNoMemoryThatIsReused(t *testing.T) {
	type desk struct {
		Recent []*bill
		Filed  state.Map[int, bill]
	}
	const bills = 300
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) {
			d := state.Of[desk](ctx)
			for range bills {
				d.Recent = append(d.Recent, new(bill))
			}
			later(ctx, func() {})
		})
		s.Do(func(ctx actor.Context) { state.Of[desk](ctx).Recent = nil })
		s.Do(func(actor.Context) {})
		runtime.GC()
		runtime.GC()

		for id := range bills {
			sent := &bill{ID: id}
			s.Do(func(ctx actor.Context) { state.Of[desk](ctx).Filed.Set(id, sent) })
			s.Do(func(ctx actor.Context) { state.Of[desk](ctx).Filed.Get(id).Paid = true })
			assert.False(s, sent.Paid, "the sender's bill %d", id)
		}
	}, statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[desk]{})))
}

func TestMap_WaitingCallKeepsAnElementOfAQueueThatAnEntryShares(t *testing.T) {
	type desk struct {
		Batches state.Map[int, []*bill]
		Queue   []*bill
	}
	fillQueue := func(d *desk) { d.Queue = threeBills() }
	holdLast := func(d *desk) *bill { return d.Queue[2] }

	runWaitingCases(t, []waitingCase[desk]{
		{
			name:    "the entry gets the front of the queue",
			prepare: fillQueue,
			hold:    holdLast,
			meanwhile: func(d *desk) {
				d.Batches.Set(1, new(d.Queue[:1]))
				d.Queue = d.Queue[1:]
			},
			want: `{"Batches": {"1": [{"ID":1}]}, "Queue": [{"ID":2}, {"ID":3,"Paid":true}]}`,
		},
		{
			name:    "the entry gets a shallow copy, and the queue shifts",
			prepare: fillQueue,
			hold:    holdLast,
			meanwhile: func(d *desk) {
				d.Batches.Set(1, new(slices.Clone(d.Queue)))
				d.Queue = d.Queue[1:]
			},
			want: `{"Batches": {"1": [{"ID":1}, {"ID":2}, {"ID":3,"Paid":true}]}, "Queue": [{"ID":2}, {"ID":3,"Paid":true}]}`,
		},
	})
}

func TestMap_WaitingCallKeepsAnElementInsideAnEntry(t *testing.T) {
	type desk struct {
		Running, Queue []*bill `json:",omitzero"`
	}
	type office struct {
		Versions, Desks state.Map[int, desk]
		Last            *desk `json:",omitzero"`
	}
	openDesk := func(o *office) { o.Desks.Set(1, &desk{Queue: []*bill{{ID: 1}, {ID: 2}}}) }
	holdSecond := func(o *office) *bill { return o.Desks.Get(1).Queue[1] }
	appendThird := func(o *office) {
		d := o.Desks.Get(1)
		d.Queue = append(d.Queue, &bill{ID: 3})
	}

	runWaitingCases(t, []waitingCase[office]{
		{
			name:    "the queue is split",
			prepare: openDesk,
			hold:    holdSecond,
			meanwhile: func(o *office) {
				d := o.Desks.Get(1)
				d.Running, d.Queue = d.Queue[:1], d.Queue[1:]
			},
			want: `{"Versions": {}, "Desks": {"1": {"Running": [{"ID":1}], "Queue": [{"ID":2,"Paid":true}]}}}`,
		},
		{
			name:    "the queue grows while a field shares the entry",
			prepare: openDesk,
			hold: func(o *office) *bill {
				o.Last = o.Desks.Get(1)
				return holdSecond(o)
			},
			meanwhile: appendThird,
			want: `{
				"Versions": {},
				"Desks":    {"1": {"Queue": [{"ID":1}, {"ID":2,"Paid":true}, {"ID":3}]}},
				"Last":     {"Queue": [{"ID":1}, {"ID":2,"Paid":true}, {"ID":3}]}
			}`,
		},
		{
			name:    "the queue grows, and another entry gets a shallow copy",
			prepare: openDesk,
			hold:    holdSecond,
			meanwhile: func(o *office) {
				appendThird(o)
				o.Versions.Set(1, new(*o.Desks.Get(1)))
			},
			want: `{
				"Versions": {"1": {"Queue": [{"ID":1}, {"ID":2,"Paid":true}, {"ID":3}]}},
				"Desks":    {"1": {"Queue": [{"ID":1}, {"ID":2,"Paid":true}, {"ID":3}]}}
			}`,
		},
	})
}

func TestState_IndexKeepsASecondReferenceThatIsAddedWhileACallWaits(t *testing.T) {
	type shop struct {
		Orders      []*bill          `json:",omitzero"`
		Carts       map[string]*bill `json:",omitzero"`
		Live, Draft *bill            `json:",omitzero"`

		byID map[int]*bill `json:"-"`
	}
	payThroughIndex := func(s *shop) { s.byID[1].Paid = true }

	runWaitingCases(t, []waitingCase[shop]{
		{
			name:    "from an element to an element",
			prepare: func(s *shop) { s.Carts = map[string]*bill{"ada": {ID: 1}} },
			meanwhile: func(s *shop) {
				s.Orders = append(s.Orders, s.Carts["ada"])
				s.byID = map[int]*bill{1: s.Orders[0]}
			},
			afterward: payThroughIndex,
			want:      `{"Orders": [{"ID":1,"Paid":true}], "Carts": {"ada": {"ID":1}}}`,
		},
		{
			name:    "from a field to a field",
			prepare: func(s *shop) { s.Draft = &bill{ID: 1} },
			meanwhile: func(s *shop) {
				s.Live = s.Draft
				s.byID = map[int]*bill{1: s.Live}
			},
			afterward: payThroughIndex,
			want:      `{"Live": {"ID":1,"Paid":true}, "Draft": {"ID":1}}`,
		},
	})
}
