package model_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Ledger is the state of the actors under test. Its slice is changed in place, so that a shallow
// copy can't restore it.
type Ledger struct {
	Marks []string `json:",omitempty"`
	Ratio float64  `json:",omitzero"`
}

// Edit is their event.
type Edit struct {
	Mark  string  `json:",omitzero"`
	Ratio float64 `json:",omitzero"`
}

func (l *Ledger) apply(e *Edit) {
	l.Ratio += e.Ratio
	if mark, removes := strings.CutPrefix(e.Mark, "-"); !removes && mark != "" {
		l.Marks = append(l.Marks, mark)
	} else if i := slices.Index(l.Marks, mark); i >= 0 {
		l.Marks = slices.Delete(l.Marks, i, i+1)
	}
}

func (l *Ledger) answer() answer { return replyOf(strings.Join(l.Marks, "")) }

// A MapLedger is a Ledger whose marks are in a state.Map, by their positions.
type MapLedger struct {
	Marks state.Map[int, string]
	Ratio float64
	Newer state.Map[string, int] // has an entry that can't be decoded, if a script needs one
}

// ledger encodes the marks instead of getting them, so a step opens only the entries that it changes.
func (m *MapLedger) ledger() *Ledger {
	var marks map[int]string
	if data, err := json.Marshal(m.Marks); err != nil || json.Unmarshal(data, &marks) != nil {
		panic("the marks can't be copied")
	}

	l := &Ledger{Ratio: m.Ratio}
	for i := range m.Marks.Keys() {
		l.Marks = append(l.Marks, marks[i])
	}
	return l
}

// apply adds a mark with Set, and removes one by changing the later values in place.
func (m *MapLedger) apply(e *Edit) {
	before, l := m.ledger(), m.ledger()
	l.apply(e)
	m.Ratio = l.Ratio
	for i, mark := range l.Marks {
		if i >= len(before.Marks) {
			m.Marks.Set(i, &mark)
		} else if mark != before.Marks[i] {
			*m.Marks.Get(i) = mark
		}
	}
	m.Marks.Delete(len(l.Marks))
}

// unreadableEntry is the only entry of MapLedger.Newer.
const unreadableEntry = `{"sword":"of a newer release"}`

// useUnreadableEntry gets that entry, and recovers.
func useUnreadableEntry(ctx actor.Context) {
	defer func() { _ = recover() }()
	state.Of[MapLedger](ctx).Newer.Get("sword")
}

// ledgerOf returns the state of the actor of ctx, or a copy of it if that is a MapLedger.
func ledgerOf(ctx actor.Context) *Ledger {
	if id, _ := cluster.IdentityOf(ctx); strings.HasPrefix(id.Kind, "map") {
		return state.Of[MapLedger](ctx).ledger()
	}
	return state.Of[Ledger](ctx)
}

// edit changes the state of a kind with the options o.
func (o options) edit(ctx actor.Context, e *Edit) {
	switch {
	case o.journal:
		state.Raise(ctx, e)
	case o.inMap:
		state.Of[MapLedger](ctx).apply(e)
	default:
		state.Of[Ledger](ctx).apply(e)
	}
}

// kind returns a kind with the options o, which is named after them.
func (o options) kind(store state.Store, props *actor.Props) cluster.Kind {
	opts := []cluster.KindOption{cluster.WithoutLoadShedding(), state.Keep(store, state.Type[Ledger]{})}
	if o.journal {
		opts[1] = state.KeepJournal(store, state.Journal[Ledger, Edit]{Apply: (*Ledger).apply, Every: 2})
	} else if o.inMap {
		opts[1] = state.Keep(store, state.Type[MapLedger]{})
	}
	for i, set := range []bool{o.batch, o.dedupe, o.pure} {
		if set {
			opts = append(opts, []cluster.KindOption{state.BatchCommits(), state.Deduplicate(time.Hour), state.SafeToRepeat()}[i])
		}
	}
	return cluster.NewKind(o.kindName(), props, opts...)
}

func (o options) kindName() string { return strings.ReplaceAll(o.String(), "+", "-") }

var errFailed = errors.New("the script says to fail")

// respond gives the response that belongs to end, if there is one.
func respond(ctx actor.Context, end word) {
	switch ledger := ledgerOf(ctx); end {
	case reply, nan, badPost, poison:
		ctx.Respond(&Ledger{Marks: slices.Clone(ledger.Marks)})
	case alias:
		ctx.Respond(ledger)
	case fail:
		ctx.Respond(errFailed)
	case final:
		ctx.Respond(state.Final(errFailed))
	case reject:
		ctx.Respond(rejection(0))
	case busy:
		ctx.Respond(rejection(time.Hour))
	case panics:
		panic("the script says to panic")
	}
}

func rejection(retryAfter time.Duration) error {
	return &actor.RejectedError{Reason: actor.ErrNotDelivered, RetryAfter: retryAfter}
}

var (
	card  = cluster.Identity{Kind: "card", Identity: "1"}
	clerk = cluster.Identity{Kind: "clerk", Identity: "1"}
)

// posts tells a sender to post a message to some identities.
type posts struct {
	message int
	to      []cluster.Identity
}

// otherKinds returns the kinds that the actors under test work with.
func otherKinds(store state.Store) []cluster.Kind {
	var serial atomic.Int64
	cards := actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "charge" {
			ctx.Respond(int(serial.Add(1)))
		}
	})
	clerks := actor.PropsFromFunc(func(ctx actor.Context) {
		if delay, ok := ctx.Message().(time.Duration); ok {
			time.AfterFunc(delay, func() { ctx.Respond(true) })
		}
	})
	senders := actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(posts); ok {
			for _, id := range m.to {
				state.Post(ctx, id, m.message)
			}
		}
	})
	keep := func() cluster.KindOption { return state.Keep(store, state.Type[Ledger]{}) }
	return []cluster.Kind{
		cluster.NewKind(card.Kind, cards, keep(), state.Deduplicate(time.Hour)),
		cluster.NewKind(clerk.Kind, clerks), cluster.NewKind("sender", senders, keep()), state.Reminders(store),
	}
}

func withLedger() testkit.ClusterOption {
	return testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
		c.Remote.Types = append(c.Remote.Types, &Ledger{})
		return c
	})
}
