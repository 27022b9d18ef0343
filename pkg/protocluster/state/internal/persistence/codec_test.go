package persistence_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/typepb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

func TestType_StoresEnumsAsNumbers(t *testing.T) {
	type format = state.Type[typepb.Field]
	lowered := format{Version: 2, Lower: func(f *typepb.Field) any { return f },
		Lift: func(_ int, data []byte, f *typepb.Field) error { return protojson.Unmarshal(data, f) }}
	for _, tt := range []struct {
		name       string
		format     format
		from, want string
	}{
		{"a name", format{}, `"TYPE_BOOL"`, `8`},
		{"a number", format{}, `8`, `8`},
		{"manual", format{Manual: true}, `"TYPE_BOOL"`, `8`},
		{"lowered", lowered, `"TYPE_BOOL"`, `8`},
		{"unknown number", format{}, `99`, `99`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			store := storeWithEnum(t, tt.from)
			byKind := state.Index[typepb.Field, typepb.Field_Kind]{Kind: statefixture.Ada().Kind, Name: "kind", Format: tt.format,
				Keys: func(f *typepb.Field) []typepb.Field_Kind { return []typepb.Field_Kind{f.GetKind()} }}
			statefixture.RunScript(t, func(s statefixture.Script) {
				s.Do(func(ctx actor.Context) {
					state.Of[typepb.Field](ctx).Name = "changed"
					assert.NoError(s, state.Save(ctx))
				})
			}, statefixture.Scripted(nil, state.Keep(store, tt.format), state.WithIndex(byKind)))
			assert.JSONEq(t, `{"name":"changed","kind":`+tt.want+`}`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))
			page, err := byKind.Range(t.Context(), store, nil, nil, state.Paging{})
			require.NoError(t, err)
			assert.Len(t, page.Items, 1)
		})
	}
}

// storeWithEnum returns a store in which ada is a typepb.Field whose kind has the given JSON.
func storeWithEnum(t *testing.T, kind string) *memory.Store {
	t.Helper()
	store, value := memory.New(), driver.Value{Type: 1, JSON: []byte(`{"kind":` + kind + `}`)}
	require.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Version: 1, State: value}))
	return store
}

func TestType_NeverDropsAnUnknownEnumName(t *testing.T) {
	statefixture.RunScript(t, func(s statefixture.Script) {
		assert.ErrorContains(s, s.Try(func(actor.Context) {}), "TYPE_NEW")
	}, statefixture.Scripted(nil, state.Keep(storeWithEnum(t, `"TYPE_NEW"`), state.Type[typepb.Field]{})))
}

func TestJournal_StoresEnumsAsNumbers(t *testing.T) {
	store := memory.New()
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) {
			state.Raise(ctx, &typepb.Field{Kind: 99})
			state.Raise(ctx, &typepb.Field{Kind: typepb.Field_TYPE_BOOL})
		})
	}, statefixture.Scripted(nil, state.KeepJournal(store, state.Journal[typepb.Field, any]{
		Event: state.Type[any]{Variants: map[string]any{"set": &typepb.Field{}}},
		Apply: func(f *typepb.Field, e *any) { f.Kind = (*e).(*typepb.Field).GetKind() },
		Every: 1,
	})))
	events, err := store.Journal(t.Context(), statefixture.Ada(), 0, 9)
	require.NoError(t, err)
	require.Len(t, events, 2)
	assert.JSONEq(t, `{"set":{"kind":99}}`, string(events[0].JSON))
	assert.JSONEq(t, `{"set":{"kind":8}}`, string(events[1].JSON))
	assert.JSONEq(t, `{"kind":8}`, string(statefixture.Record(t, store, statefixture.Ada()).State.JSON))
}
