package persistence

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/storerow"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/format"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/index"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeadmin"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file installs persistence on a kind of virtual actor, and implements the interfaces through which other packages use it.

// A Kind holds the configuration of one kind, and tracks its activations in this process. Package state configures it
// before the member starts.
type Kind struct {
	format.Format

	backend    *storeclient.Backend
	outbox     *outbox.Kind
	indexes    index.Set
	schedulers reminder.Waker

	reminderMessage func(*statepb.Reminder) any // returns a *state.Reminder

	hasService     bool // it implements a service
	savesManually  bool
	batchesCommits bool
	allowsPruning  bool          // package prune deletes the records of its empty identities, provided that saves are fenced
	replyRetention time.Duration // of replies; zero unless the kind uses Deduplicate
	maxSize        int           // in bytes, past which a state may not grow

	warnedOfSize     logs.Throttle
	keepsMapPointers atomic.Bool // the kind has made a late change, so auditMaps skips no pointer

	readOnlyMethods  map[string]*readOnlyCode
	readOnlyHandlers *readOnlyCode
	journalHandlers  readOnlyCode // all handlers, if the kind stores events
	auditBudget      codec.CheckBudget

	longMethods      sync.Map // by methodKey, whether the method has awaited; see mayRunLong
	unbatchedUntil   sync.Map // by nodeIdentity, the time.Time until which steps are not batched; see stopBatching
	inDoubtSaves     sync.Map // by nodeIdentity, the *inDoubtSave that its last activation has left
	savingOperations sync.Map // keys are the operations that have saved while the store was overloaded; see throttle.wouldJoinSaveBacklog

	stepPool, finishedStepPool sync.Pool // allocating them takes a tenth of a batched request's time

	mu     sync.RWMutex
	active map[activationHandle]*activation
}

// Other packages find the Kind under grains.StateKey.
var _ interface {
	grains.Persistence
	subscriptions.Stored
	inspect.StatefulKind
	inspect.Fixture[driver.Value]
} = (*Kind)(nil)

// Install gives kind persistent state. The function reminderMessage returns what the handler receives for a reminder.
func Install(kind *cluster.Kind, store driver.Store, f format.Format, manual bool, reminderMessage func(*statepb.Reminder) any) {
	k := &Kind{
		Format:           f,
		backend:          storeclient.NewBackend(store),
		reminderMessage:  reminderMessage,
		hasService:       kind.Service != nil,
		savesManually:    manual,
		maxSize:          defaultMaxSize,
		readOnlyMethods:  readOnlyMethods(kind.Service),
		readOnlyHandlers: &readOnlyCode{changeErr: errChangedInReadOnly},
		active:           make(map[activationHandle]*activation),
	}
	k.outbox = outbox.NewKind(k.backend)
	cluster.WithBackground(outbox.WatchCrashes)(kind)
	cluster.WithBackground(func(ctx context.Context, node *cluster.Cluster) {
		k.outbox.Limiter.Run(ctx, node, grains.NameOfKind(ctx))
	})(kind)
	cluster.WithBackground(func(ctx context.Context, node *cluster.Cluster) {
		k.outbox.WatchDrops(ctx, node, storeadmin.New(store))
	})(kind)
	kind.Props = kind.Props.With(actor.WithValue(grains.StateKey{}, k),
		actor.WithReceiverMiddleware(k.receive), actor.Internal(hooks.Key{}).WithReentry(k.wrapContinuation),
		actor.WithSenderMiddleware(k.send))
	if !manual {
		kind.Props = kind.Props.With(actor.WithValue(grains.RollsBack{}, true))
	}
}

// KindOf returns what Install has added to kind, or nil.
func KindOf(kind *cluster.Kind) *Kind {
	k, _ := kind.Props.Value(grains.StateKey{}).(*Kind)
	return k
}

// SafeToRepeat implements state.SafeToRepeat, which may precede Install.
func SafeToRepeat() actor.PropsOption { return actor.WithValue(safeToRepeatKey{}, true) }

type safeToRepeatKey struct{}

// Manual reports whether the kind saves only when a handler calls Save.
func (k *Kind) Manual() bool { return k.savesManually }

// Outbox returns the settings for the posted calls that the kind receives.
func (k *Kind) Outbox() *outbox.Kind { return k.outbox }

// BatchCommits implements state.BatchCommits.
func (k *Kind) BatchCommits() { k.batchesCommits = true }

// Deduplicate implements state.Deduplicate.
func (k *Kind) Deduplicate(retention time.Duration) { k.replyRetention = retention }

// LimitSize implements state.WithMaxSize.
func (k *Kind) LimitSize(bytes int) { k.maxSize = bytes }

// AllowPruning makes the kind's saves safe while package prune deletes its empty records.
func (k *Kind) AllowPruning() { k.allowsPruning = true }

// AddIndex makes the kind keep the entries of ix with each save. It returns the function that maintains ix in the background.
func (k *Kind) AddIndex(ix *index.Index) (maintain func(context.Context, *cluster.Cluster), _ error) {
	maintain = func(ctx context.Context, node *cluster.Cluster) { ix.Maintain(ctx, node, k.backend.Store) }
	return maintain, k.indexes.Add(ix, k.Format)
}

// CheckName implements grains.Persistence.
func (k *Kind) CheckName(kind string) error { return k.indexes.CheckName(kind) }

// Prepare implements grains.Persistence.
func (k *Kind) Prepare(ctx context.Context, log *slog.Logger) error {
	return k.indexes.Prepare(ctx, k.backend.Store, log)
}

// DeliveryKinds returns the kinds that package cluster adds to a member with the given ones.
func (*Kind) DeliveryKinds(hosted []cluster.Kind) []cluster.Kind {
	return reminder.DeliveryKinds(hosted)
}

// Store implements grains.Persistence.
func (k *Kind) Store() (key any, timeout time.Duration) {
	if reflect.ValueOf(k.backend.Store).Comparable() {
		return k.backend.Store, storeclient.Timeout
	}
	return k, storeclient.Timeout
}

// StoreRow implements grains.Persistence.
func (k *Kind) StoreRow() grains.StoreRow { return storerow.Of(k.backend.Store) }

// StoreCalls implements grains.Persistence.
func (k *Kind) StoreCalls() (answered uint64, lastFailure time.Time) { return k.backend.Calls() }

// PingStore implements grains.Persistence.
func (k *Kind) PingStore(ctx context.Context, kind string) error { return k.backend.Ping(ctx, kind) }

// An activationHandle is the cluster's record of an activation, which the handler's context provides. It stays the
// same when the actor restarts.
type activationHandle any

func handleOf(ctx context.Context) activationHandle { return ctx.Value(grains.ActivationKey{}) }

// A nodeIdentity is an identity on a node. Several nodes in one process may share a Kind.
type nodeIdentity struct {
	node *cluster.Cluster
	id   cluster.Identity
}

func (k *Kind) activationByHandle(h activationHandle) *activation {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.active[h]
}

func (k *Kind) register(a *activation) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.active[handleOf(a.actorCtx)] = a
}

func (k *Kind) unregister(a *activation) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.active[handleOf(a.actorCtx)] == a {
		delete(k.active, handleOf(a.actorCtx))
	}
}

// Database implements inspect.StatefulKind.
func (k *Kind) Database() inspect.Database { return storeadmin.New(k.backend.Store) }

// Unreadable implements inspect.StatefulKind.
func (k *Kind) Unreadable(ctx context.Context, id inspect.Identity) (why string, err error) {
	r, err := k.backend.Store.Load(ctx, cluster.Identity(id), actor.Token{})
	if err == nil {
		_, err = k.Read(ctx, k.backend.Store, cluster.Identity(id), &r)
	}
	if errors.Is(err, wire.ErrUnreadable) {
		return err.Error(), nil
	}
	return "", err
}

// StoreState implements inspect.Fixture.
func (k *Kind) StoreState(ctx context.Context, kind, identity string, state any) error {
	if reflect.TypeOf(state) != reflect.TypeOf(k.Codec().Fresh()) {
		return fmt.Errorf("the state of kind %q is a %s, not a %v", kind, k.Codec().Name(), reflect.TypeOf(state).Elem())
	}

	id := cluster.Identity{Kind: kind, Identity: identity}
	value, err := codec.AsValue(k.Codec().PrepareValue(state))
	if err != nil {
		return err
	}

	keys, err := k.indexes.Keys(storeclient.Logger(ctx), state, nil, value.JSON != nil)
	if err != nil {
		return err
	}

	r, err := k.backend.Store.Load(ctx, id, actor.Token{})
	if err != nil {
		return err
	}
	return k.backend.Store.Save(ctx, &driver.Change{ID: id, From: r.Version, Version: r.Version + 1, State: value, Indexes: keys})
}

// CopyState implements inspect.Fixture.
func (k *Kind) CopyState(ctx context.Context) (any, error) {
	data, err := k.Codec().Encode(activationOf(ctx).workingCopy.value)
	if err != nil {
		return nil, err
	}
	state := k.Codec().Fresh()
	return state, k.Codec().Decode(data, state)
}
