package driver_test

import (
	"context"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeadmin"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
	"github.com/protocluster/workshop/pkg/protocluster/state/sqlite"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

var ada, bob = cluster.Identity{Kind: "box", Identity: "ada"}, cluster.Identity{Kind: "box", Identity: "bob"}

// post saves a message with the ID "m" from ada to bob.
func post(t *testing.T, s driver.Store) {
	t.Helper()
	require.NoError(t, s.Save(t.Context(), &driver.Change{ID: ada, Writer: 1, Version: 1, Posted: []driver.Message{
		{ID: "m", From: ada, To: bob, Payload: driver.Payload{Type: "bytes", Data: []byte("hello")}, Due: time.Now(), Wake: scan.Immediately()},
	}}))
}

func heads(t *testing.T, s driver.Store) ([]scan.Head, error) {
	t.Helper()
	require.NotNil(t, scan.Of(s))
	return scan.Of(s)(t.Context(), scan.Key{}, time.Now(), 10)
}

// A feature that the library finds with a type assertion is hidden by a wrapper, unless it looks at the Base.
func TestStore_HasEveryMethodThatTheLibraryCalls(t *testing.T) {
	throughBase, forPrograms := []string{"ID", "Internal", "Inspect", "ServerTime"}, []string{"Close", "Provider", "Slow", "Down", "Up", "LoseAnswers"}
	for _, store := range []reflect.Type{reflect.TypeFor[*memory.Store](), reflect.TypeFor[*sqlite.Store](), reflect.TypeFor[*postgres.Store]()} {
		for m := range store.Methods() {
			if _, ok := reflect.TypeFor[driver.Store]().MethodByName(m.Name); !ok {
				assert.Contains(t, slices.Concat(throughBase, forPrograms), m.Name, "a wrapper of %v loses this method", store)
			}
		}
	}
}

func TestWrapper_KeepsEveryFeature(t *testing.T) {
	type wrapper struct{ driver.Store }
	type incomparable struct {
		driver.Store

		_ []int
	}
	file, err := sqlite.Open(t.Context(), filepath.Join(t.TempDir(), "shop.db"))
	require.NoError(t, err)
	defer file.Close()
	inMemory := memory.New()
	defer service.DB(inMemory).Close()
	post(t, file)
	post(t, inMemory)

	for name, row := range map[string]struct{ store, base driver.Store }{
		"the interface":        {wrapper{file}, file},
		"a pointer":            {&wrapper{inMemory}, inMemory},
		"two wrappers":         {wrapper{&wrapper{file}}, file},
		"an incomparable type": {incomparable{Store: inMemory}, inMemory},
		"an SQLite store":      {struct{ *sqlite.Store }{file}, file},
		"a memory store":       {struct{ *memory.Store }{inMemory}, inMemory},
	} {
		t.Run(name, func(t *testing.T) {
			assert.Same(t, service.DB(row.base), service.DB(row.store))

			found, err := heads(t, row.store)
			require.NoError(t, err)
			require.Len(t, found, 1)
			assert.Equal(t, bob, found[0].To)

			db := storeadmin.New(row.store)
			entries, err := db.Messages(t.Context(), inspect.Query{From: inspect.Identity(ada), Limit: 10})
			require.NoError(t, err)
			assert.Len(t, entries, 1)
			payload, err := db.Payload(t.Context(), "m")
			require.NoError(t, err)
			assert.Equal(t, "hello", string(payload))
		})
	}
}

// A tenant stores identities with a prefix. It has only the methods that these tests reach.
type tenant struct{ *memory.Store }

func (s tenant) Base() driver.Store { return s }

func prefixed(id cluster.Identity) cluster.Identity {
	return cluster.Identity{Kind: id.Kind, Identity: "acme:" + id.Identity}
}

func unprefixed(id cluster.Identity) cluster.Identity {
	return cluster.Identity{Kind: id.Kind, Identity: strings.TrimPrefix(id.Identity, "acme:")}
}

func translate(messages []driver.Message, to func(cluster.Identity) cluster.Identity) []driver.Message {
	for i := range messages {
		m := &messages[i]
		m.From, m.To = to(m.From), to(m.To)
	}
	return messages
}

func (s tenant) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	return s.Store.Load(ctx, prefixed(id), token)
}

func (s tenant) Save(ctx context.Context, c *driver.Change) error {
	stored := *c
	stored.ID, stored.Posted = prefixed(c.ID), translate(slices.Clone(c.Posted), prefixed)
	return s.Store.Save(ctx, &stored)
}

func (s tenant) Inbox(ctx context.Context, q driver.InboxQuery) (driver.InboxPage, error) {
	q.To = prefixed(q.To)
	page, err := s.Store.Inbox(ctx, q)
	page.Messages = translate(page.Messages, unprefixed)
	return page, err
}

func (s tenant) Backlog(ctx context.Context, now time.Time, after cluster.Identity, limit int) ([]driver.Message, error) {
	if after.Kind != "" {
		after = prefixed(after)
	}
	found, err := s.Store.Backlog(ctx, now, after, limit)
	return translate(found, unprefixed), err
}

func TestWrapper_IsNotBypassedIfItIsItsOwnBase(t *testing.T) {
	for _, store := range []driver.Store{tenant{memory.New()}, struct{ driver.Store }{tenant{memory.New()}}} {
		assert.Nil(t, scan.Of(store))
		_, err := storeadmin.New(store).DropTo(t.Context(), "box", 10)
		require.ErrorIs(t, err, inspect.ErrUnsupported)
	}
}

// A store that looked for the senders under their unchanged identities would miss their messages in a long inbox.
func TestWrapper_GetsEveryMessageOfALongInbox(t *testing.T) {
	store := tenant{memory.New()}
	timers := &driver.Change{ID: ada, Writer: 1, Version: 1, Keep: true}
	for i := range 200 {
		later := time.Now().AddDate(100, 0, 0)
		timers.Posted = append(timers.Posted, driver.Message{ID: strconv.Itoa(i), From: ada, To: bob, Due: later, Delayed: true, Wake: later})
	}
	require.NoError(t, store.Save(t.Context(), timers))

	var got atomic.Int64
	kind := cluster.NewKind("box", actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message() {
		case "send":
			state.Post(ctx, bob, "hello")
			ctx.Respond("sent")
		case "hello":
			got.Add(1)
		}
	}), state.Keep(store, state.Type[int]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		_, err := cluster.Request[string](t.Context(), c.Node(0).Cluster, ada, "send")
		require.NoError(t, err)
		testkit.Advance(100 * time.Millisecond) // before the first sweep
		assert.EqualValues(t, 1, got.Load())
	}, testkit.WithKinds(kind))
}

// Only a sweep can deliver a delayed message.
func TestWrapper_DeliversUnderChangedIdentities(t *testing.T) {
	var got atomic.Int64
	kind := cluster.NewKind("box", actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message() {
		case "send":
			state.Post(ctx, bob, "hello", state.After(5*time.Second))
			ctx.Respond("sent")
		case "hello":
			if id, _ := cluster.IdentityOf(ctx); id == bob {
				got.Add(1)
			}
		}
	}), state.Keep(tenant{memory.New()}, state.Type[int]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		_, err := cluster.Request[string](t.Context(), c.Node(0).Cluster, ada, "send")
		require.NoError(t, err)
		testkit.Advance(7 * time.Second)
		assert.EqualValues(t, 1, got.Load())
	}, testkit.WithKinds(kind))
}
