package persistence_test

import (
	"cmp"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/apipb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

type (
	oldHeater struct{ Watts int }
	oldRoom   struct {
		Name   string
		Heater *oldHeater
	}
)

func TestKeep_UnknownFields(t *testing.T) {
	const (
		kept    = `{"Name":"lab","Area":30,"Heater":{"Watts":1,"Eco":true}}`
		removed = `{"Name":"lab","Heater":{"Watts":1}}`
	)
	refill := func(ctx actor.Context) {
		r := state.Of[oldRoom](ctx)
		r.Name, r.Heater = "lab", cmp.Or(r.Heater, new(oldHeater))
		r.Heater.Watts = 1
	}
	replace := func(ctx actor.Context) { state.Of[oldRoom](ctx).Heater = &oldHeater{5} }
	reset := func(ctx actor.Context) { *state.Of[oldRoom](ctx) = oldRoom{} }
	erase := func(ctx actor.Context) { state.Erase(ctx) }
	fail := func(step statefixture.Step) statefixture.Step {
		return func(ctx actor.Context) {
			step(ctx)
			ctx.Respond(errors.New("failed"))
		}
	}
	for _, tt := range []struct {
		name  string
		first statefixture.Step
		fails bool
		want  string
	}{
		{name: "a change", first: func(ctx actor.Context) { state.Of[oldRoom](ctx).Name = "" }, want: kept},
		{name: "a read", first: func(ctx actor.Context) { state.ReadOnly(ctx) }, want: kept},
		{name: "a failed reset", first: fail(reset), fails: true, want: kept},
		{name: "a failed erasure", first: fail(erase), fails: true, want: kept},
		{name: "a reset", first: reset, fails: true, want: kept},
		{name: "a replaced struct", first: replace, fails: true, want: kept},
		{name: "a failed replacement", first: fail(replace), fails: true, want: kept},
		{name: "an erasure", first: erase, want: removed},
		{name: "an erasure and a change", first: func(ctx actor.Context) { erase(ctx); refill(ctx) }, want: removed},
		{name: "a removed struct", first: func(ctx actor.Context) { state.Of[oldRoom](ctx).Heater = nil },
			want: `{"Name":"lab","Area":30,"Heater":{"Watts":1}}`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			store := memory.New()
			value := driver.Value{Type: 1, JSON: []byte(`{"Name":"office","Area":30,"Heater":{"Watts":5,"Eco":true}}`)}
			require.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Version: 1, State: value}))
			byName := state.Index[oldRoom, string]{Kind: "account", Name: "name",
				Keys: func(r *oldRoom) []string { return []string{r.Name} }}

			statefixture.RunScript(t, func(s statefixture.Script) {
				err := s.Try(tt.first)
				assert.Equal(s, tt.fails, err != nil, "%v", err)
				s.Do(refill)
			}, statefixture.Scripted(nil, state.Keep(store, state.Type[oldRoom]{}), state.WithIndex(byName)))

			assert.JSONEq(t, tt.want, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))
			page, err := byName.Find(t.Context(), store, "lab", state.Paging{})
			require.NoError(t, err)
			assert.Len(t, page.Items, 1)
		})
	}
}

func TestKeep_RefusesAReplacementThatLooksEqual(t *testing.T) {
	store := memory.New()
	value := driver.Value{Type: 1, JSON: []byte(`{"Name":"a","Heater":{"Watts":5,"Eco":true}}`)}
	require.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Version: 1, State: value}))

	statefixture.RunScript(t, func(s statefixture.Script) {
		look := func(ctx actor.Context) { state.Of[oldRoom](ctx) }
		s.Do(look)
		err := s.Try(func(ctx actor.Context) { state.Of[oldRoom](ctx).Heater = &oldHeater{5} })
		require.ErrorIs(s, err, state.ErrRefused)
		s.Do(look)
	}, statefixture.Scripted(nil, state.Keep(store, state.Type[oldRoom]{})))

	r := statefixture.Record(t, store, statefixture.Ada())
	assert.JSONEq(t, string(value.JSON), string(r.State.JSON))
	assert.EqualValues(t, 1, r.Version)
}

func TestKeep_UnknownFieldOutlastsAnEmptiedState(t *testing.T) {
	store := memory.New()
	value := driver.Value{Type: 1, JSON: []byte(`{"Watts":5,"Eco":true}`)}
	require.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Version: 1, State: value}))
	run := func(step statefixture.Step) string {
		statefixture.RunScript(t, func(s statefixture.Script) { s.Do(step) },
			statefixture.Scripted(nil, state.Keep(store, state.Type[oldHeater]{})))
		return string(statefixture.Record(t, store, statefixture.Ada()).State.JSON)
	}

	assert.JSONEq(t, `{"Watts":0,"Eco":true}`, run(func(ctx actor.Context) { state.Of[oldHeater](ctx).Watts -= 5 }))
	assert.Empty(t, run(func(ctx actor.Context) { state.Erase(ctx) }))
}

func TestKeep_RefusesUnknownProtobufFields(t *testing.T) {
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { state.Of[apipb.Mixin](ctx).Name = "day" })
		for _, request := range []*apipb.Mixin{{Name: "night"}, {}} { // the second leaves the encoding as it is
			request.ProtoReflect().SetUnknown([]byte{9 << 3, 1})
			err := s.Try(func(ctx actor.Context) { proto.Merge(state.Of[apipb.Mixin](ctx), request) })
			require.ErrorIs(s, err, state.ErrRefused)
			require.ErrorContains(s, err, "apipb.Mixin has a protobuf field that this release doesn't know")
		}
		s.Do(func(ctx actor.Context) { state.Of[apipb.Mixin](ctx).Root = "a" })
	}, statefixture.Scripted(nil, state.Keep(store, state.Type[apipb.Mixin]{})))
	assert.JSONEq(t, `{"name":"day","root":"a"}`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))
}

func TestJournal_RebuildsASnapshotWithUnknownFields(t *testing.T) {
	type newer struct{ Watts, Changes int }
	store := memory.New()
	raise := func(ctx actor.Context) { state.Raise(ctx, &oldHeater{1}) }
	newKind := statefixture.Scripted(nil, state.KeepJournal(store, state.Journal[newer, oldHeater]{Every: 1,
		Apply: func(n *newer, e *oldHeater) { *n = newer{n.Watts + e.Watts, n.Changes + 1} }}))
	oldKind := statefixture.Scripted(nil, state.KeepJournal(store, state.Journal[oldHeater, oldHeater]{Every: 1,
		Apply: func(h, e *oldHeater) { h.Watts += e.Watts }}))

	statefixture.RunScript(t, func(s statefixture.Script) { s.Do(raise) }, newKind)
	statefixture.RunScript(t, func(s statefixture.Script) { s.Do(raise) }, oldKind)
	assert.JSONEq(t, `{"Watts":2}`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON), "Changes would be out of date")
}
