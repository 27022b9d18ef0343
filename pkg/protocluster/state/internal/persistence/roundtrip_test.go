package persistence_test

import (
	"encoding/json"
	"errors"
	"math"
	"math/big"
	"net"
	"sync"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// holder wraps a value so that errors have a field to name.
type holder[T any] struct{ Field T }

// saveAndLoad saves v and reactivates the actor, which must start whether or not the save
// succeeded. It returns the loaded value and the error from the save.
func saveAndLoad[T any](t *testing.T, v T) (loaded T, err error) {
	t.Helper()
	statefixture.RunScript(t, func(s statefixture.Script) {
		err = s.Try(func(ctx actor.Context) { state.Of[holder[T]](ctx).Field = v })
		s.Deactivate()
		s.Do(func(ctx actor.Context) { loaded = state.Of[holder[T]](ctx).Field })
	}, statefixture.Scripted(nil, state.Keep(memory.New(), state.Type[holder[T]]{})))
	return loaded, err
}

func wantRejected[T any](t *testing.T, v T, field string) {
	t.Helper()
	loaded, err := saveAndLoad(t, v)
	require.ErrorContains(t, err, field)
	require.NotErrorIs(t, err, actor.ErrNotDelivered, "the handler ran")
	assert.Zero(t, loaded)
}

func wantPreserved[T any](t *testing.T, v T) {
	t.Helper()
	loaded, err := saveAndLoad(t, v)
	require.NoError(t, err)
	want, _ := json.Marshal(v)
	got, _ := json.Marshal(loaded)
	assert.JSONEq(t, string(want), string(got))
}

func TestKeep_RejectsValuesThatLoadDifferently(t *testing.T) {
	type shadowed struct {
		statefixture.Account
		Cents int64
	}
	wantRejected(t, math.NaN(), "field /Field: json: unsupported value: NaN")
	wantRejected(t, "café"[:4], "field /Field: a string is not valid UTF-8")
	wantRejected(t, errors.New("declined"), ".Field could not be loaded")
	wantRejected(t, map[string]any{"id": int64(1<<53 + 1)}, ".Field[id] would load as a different value")
	wantRejected(t, []any{"a", statefixture.Account{}}, ".Field[1]")
	wantRejected(t, shadowed{Account: statefixture.Account{Cents: 5}}, ".Field.Account.Cents")
	wantRejected(t, []time.Time{time.Now().In(time.FixedZone("LMT", 2048))}, ".Field[0] would load as a different time")
	wantRejected(t, map[time.Time]int{time.Now().In(time.FixedZone("CET", 3600)): 1}, "would load as a different key")
	zurich, err := time.LoadLocation("Europe/Zurich")
	require.NoError(t, err)
	wantRejected(t, new(time.Now().In(zurich)), ".Field would lose its time zone")
	wantRejected(t, map[string]big.Int{"a": *big.NewInt(5)}, ".Field[a] could not be loaded")
}

// A later release may store raw JSON with this escape, and be rolled back. The previous one could not load it.
func TestKeep_LoadsButDoesNotSaveAnEscapedReplacement(t *testing.T) {
	type hooks struct {
		Last  json.RawMessage
		ByID  state.Map[string, json.RawMessage]
		Count int
	}
	const body = `{"name":"Zo\ufffd"}`
	hooksOf := state.Of[hooks]
	store := memory.New()
	stored := driver.Value{Type: 1, JSON: []byte(`{"Last":` + body + `,"ByID":{"a":` + body + `},"Count":0}`)}
	require.NoError(t, store.Save(t.Context(), &driver.Change{ID: statefixture.Ada(), Writer: 1, Version: 1, State: stored}))

	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) {
			assert.Equal(s, body, string(hooksOf(ctx).Last))
			assert.Equal(s, body, string(*hooksOf(ctx).ByID.Get("a")))
		})
		err := s.Try(func(ctx actor.Context) { hooksOf(ctx).Count++ })
		require.ErrorContains(s, err, `field /Last/name: raw JSON has the escape \ufffd`)
		assert.EqualValues(s, 1, statefixture.Record(s.T, store, statefixture.Ada()).Version)

		s.Do(func(ctx actor.Context) { hooksOf(ctx).Last = nil })
		err = s.Try(func(ctx actor.Context) { hooksOf(ctx).ByID.Set("b", new(json.RawMessage(body))) })
		require.ErrorContains(s, err, `field /b/name: raw JSON has the escape \ufffd`)
	}, statefixture.Scripted(nil, state.Keep(store, state.Type[hooks]{})))
}

func TestKeep_AcceptsValuesThatLoadUnchanged(t *testing.T) {
	type cached struct {
		sync.Mutex
		Notes   map[string]any
		Empty   []int `json:",omitempty"`
		Skipped any   `json:"-"`
		private int   `json:"-"`
	}
	wantPreserved(t, map[string]any{"a": 1.5, "b": []any{"x", true, nil}})
	wantPreserved(t, &cached{Notes: map[string]any{"a": "b"}, Empty: []int{}, private: 1})
	wantPreserved(t, map[time.Time]time.Time{time.Now().UTC(): time.Now()})
	wantPreserved(t, net.IP{127, 0, 0, 1})
	wantPreserved(t, big.NewInt(5))
	wantPreserved(t, json.RawMessage(`{ "a": 1 }`))
	wantPreserved(t, structpb.NewStringValue("a"))
}

func TestState_NeverLosesAFieldThatIsHiddenFromCallers(t *testing.T) {
	type user struct {
		Name string
		Hash string `json:"-"`
	}
	setHash := func(ctx actor.Context) { state.Of[user](ctx).Hash = "5e88" }
	statefixture.RunScript(t, func(s statefixture.Script) {
		s.Do(func(ctx actor.Context) { state.Of[user](ctx).Name = "Ada" })
		require.ErrorContains(s, s.Try(setHash), "user.Hash would load as a different value")
	}, statefixture.Scripted(nil, state.Durable(memory.New(), state.Type[user]{})))

	journal := state.Journal[user, holder[string]]{Every: 1, Apply: func(u *user, e *holder[string]) { u.Hash = e.Field }}
	statefixture.RunScript(t, func(s statefixture.Script) {
		require.ErrorContains(s, s.Try(setHash), "user.Hash does not match the events")
		s.Do(func(ctx actor.Context) { state.Raise(ctx, &holder[string]{"5e88"}) })
		s.Deactivate()
		s.Do(func(ctx actor.Context) { assert.Equal(s, "5e88", state.Of[user](ctx).Hash) })
	}, statefixture.Scripted(nil, state.Durable(memory.New(), journal)))
}

func TestKeep_RejectsLossyLower(t *testing.T) {
	store := memory.New()
	both := state.Type[Price]{Version: 2, Lift: euros, Lower: func(p *Price) any { return &Price{p.Amount / 100} }}
	_, err := runOnce(t, store, both, int64(700))
	require.NoError(t, err)
	_, err = runOnce(t, store, both, int64(750))
	require.ErrorContains(t, err, "Lift does not restore persistence_test.Price.Amount")
}
