package driver_test

import (
	"bytes"
	"context"
	"errors"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/operator"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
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
	throughBase, forPrograms := []string{"Internal", "Inspect"}, []string{"Close", "Provider", "Slow", "Down", "Up", "LoseAnswers"}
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

			db := operator.New(row.store)
			entries, err := db.Messages(t.Context(), inspect.Query{From: inspect.Identity(ada), Limit: 10})
			require.NoError(t, err)
			assert.Len(t, entries, 1)
			payload, err := db.Payload(t.Context(), "m")
			require.NoError(t, err)
			assert.Equal(t, "hello", string(payload))
		})
	}
}

// A translator stores identities and payloads in another form. It has only the methods that these tests reach.
type translator struct {
	driver.Store

	in, out func(cluster.Identity) cluster.Identity
	cipher  func([]byte) []byte // its own inverse
}

func same[T any](v T) T { return v }

func tenant(s driver.Store) translator {
	return translator{Store: s, cipher: same[[]byte],
		in: func(id cluster.Identity) cluster.Identity {
			return cluster.Identity{Kind: id.Kind, Identity: "acme:" + id.Identity}
		},
		out: func(id cluster.Identity) cluster.Identity {
			return cluster.Identity{Kind: id.Kind, Identity: strings.TrimPrefix(id.Identity, "acme:")}
		},
	}
}

func renamed(s driver.Store) translator {
	rename := func(from, to string) func(cluster.Identity) cluster.Identity {
		return func(id cluster.Identity) cluster.Identity {
			if id.Kind == from {
				id.Kind = to
			}
			return id
		}
	}
	return translator{s, rename("box", "crate"), rename("crate", "box"), same[[]byte]}
}

func (s translator) translate(messages []driver.Message, to func(cluster.Identity) cluster.Identity) []driver.Message {
	for i := range messages {
		m := &messages[i]
		m.From, m.To, m.Payload.Data = to(m.From), to(m.To), s.cipher(m.Payload.Data)
	}
	return messages
}

func (s translator) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	return s.Store.Load(ctx, s.in(id), token)
}

func (s translator) Save(ctx context.Context, c *driver.Change) error {
	stored := *c
	stored.ID, stored.Posted = s.in(c.ID), s.translate(slices.Clone(c.Posted), s.in)
	return s.Store.Save(ctx, &stored)
}

func (s translator) Inbox(ctx context.Context, id cluster.Identity, now time.Time, limit int) ([]driver.Message, error) {
	found, err := s.Store.Inbox(ctx, s.in(id), now, limit)
	return s.translate(found, s.out), err
}

func (s translator) Backlog(ctx context.Context, now time.Time, after cluster.Identity, limit int) ([]driver.Message, error) {
	if after.Kind != "" {
		after = s.in(after)
	}
	found, err := s.Store.Backlog(ctx, now, after, limit)
	return s.translate(found, s.out), err
}

// A combined store also reads the outbox of a second store.
type combined struct {
	driver.Store

	second driver.Store
}

func (s combined) Backlog(ctx context.Context, now time.Time, after cluster.Identity, limit int) ([]driver.Message, error) {
	first, err := s.Store.Backlog(ctx, now, after, limit)
	second, secondErr := s.second.Backlog(ctx, now, after, limit)
	return append(first, second...), errors.Join(err, secondErr)
}

// A failing store counts the calls of Backlog that read the outbox, and fails all calls while down is set.
type failing struct {
	driver.Store

	down  atomic.Bool
	reads atomic.Int64
}

func (s *failing) Backlog(ctx context.Context, now time.Time, after cluster.Identity, limit int) ([]driver.Message, error) {
	if s.down.Load() {
		return nil, errors.New("an injected fault")
	}
	if limit > 100 { // the outbox is small, so the library passes only a few messages through
		s.reads.Add(1)
	}
	return s.Store.Backlog(ctx, now, after, limit)
}

// An opaque store is its own base.
type opaque struct {
	*memory.Store

	_ []int
}

func (s opaque) Base() driver.Store { return s }

func TestWrapper_IsNotBypassedIfItChangesMessages(t *testing.T) {
	down := &failing{Store: memory.New()}
	down.down.Store(true)
	for name, store := range map[string]driver.Store{
		"a prefix": tenant(memory.New()), "a renamed kind": renamed(memory.New()),
		"two stores": combined{memory.New(), memory.New()}, "a fault": down,
		"a wrapped prefix": struct{ driver.Store }{tenant(memory.New())},
	} {
		t.Run(name, func(t *testing.T) {
			post(t, store)
			_, err := heads(t, store)
			require.ErrorIs(t, err, scan.ErrAltered)
			_, err = operator.New(store).DropTo(t.Context(), "box", 10)
			require.ErrorIs(t, err, inspect.ErrUnsupported)
		})
	}
}

func TestWrapper_IsNotBypassedIfItIsItsOwnBase(t *testing.T) {
	store := opaque{Store: memory.New()}
	assert.Nil(t, scan.Of(store))
	_, err := operator.New(store).DropTo(t.Context(), "box", 10)
	require.ErrorIs(t, err, inspect.ErrUnsupported)
}

func TestWrapper_DecryptsForTheInspector(t *testing.T) {
	flip := func(data []byte) []byte { return bytes.Map(func(r rune) rune { return r ^ 1 }, data) }
	store := translator{memory.New(), same[cluster.Identity], same[cluster.Identity], flip}
	post(t, store)
	payload, err := operator.New(store).Payload(t.Context(), "m")
	require.NoError(t, err)
	assert.Equal(t, "hello", string(payload))
}

// runBoxes runs test with a function that posts a message to bob, which only a sweep can deliver, and with the number that he has got.
func runBoxes(t *testing.T, store driver.Store, test func(t *testing.T, send func(), got *atomic.Int64)) {
	t.Helper()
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
	}), state.Keep(store, state.Type[int]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		test(t, func() {
			_, err := cluster.Request[string](t.Context(), c.Node(0).Cluster, ada, "send")
			require.NoError(t, err)
		}, &got)
	}, testkit.WithKinds(kind))
}

func TestWrapper_DeliversUnderChangedIdentities(t *testing.T) {
	for name, store := range map[string]driver.Store{"a prefix": tenant(memory.New()), "a renamed kind": renamed(memory.New())} {
		t.Run(name, func(t *testing.T) {
			runBoxes(t, store, func(t *testing.T, send func(), got *atomic.Int64) {
				for round := range 20 { // the sweeper tries the scan again in this time
					send()
					testkit.Advance(7 * time.Second)
					require.EqualValues(t, round+1, got.Load())
				}
			})
		})
	}
}

func TestWrapper_RegainsTheScanAfterAFault(t *testing.T) {
	store := &failing{Store: memory.New()}
	runBoxes(t, store, func(t *testing.T, send func(), got *atomic.Int64) {
		testkit.Advance(10 * time.Second)
		require.Zero(t, store.reads.Load())

		store.down.Store(true)
		send()
		testkit.Advance(10 * time.Second)
		require.Zero(t, got.Load(), "the fault must reach the sweeper")
		store.down.Store(false)
		testkit.Advance(2 * time.Second)
		require.EqualValues(t, 1, got.Load())

		testkit.Advance(time.Minute)
		store.reads.Store(0)
		send()
		testkit.Advance(10 * time.Second)
		assert.EqualValues(t, 2, got.Load())
		assert.Zero(t, store.reads.Load())
	})
}
