package persistence

import (
	"context"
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
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/format"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/index"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeadmin"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// A Kind adds persistence to one kind of virtual actor. It holds the kind's settings, finds its activations in this process, and keeps
// what those activations have learned about the kind's code.
//
// Package state creates it with [Install], and configures it before the member starts. The layers below can't import this package, so
// they call it through interfaces such as grains.Persistence. Each of those methods is in the file of its feature.
type Kind struct {
	format.Format // how the state or the events are encoded

	backend    *storeclient.Backend // the store
	outbox     *outbox.Kind         // the settings for the posted calls that the kind receives
	indexes    index.Set
	schedulers reminder.Waker // starts the scheduler that will send a new reminder

	// reminderMessage converts a reminder to the *state.Reminder that a handler receives. This package can't import that type.
	reminderMessage func(*statepb.Reminder) any

	hasService     bool          // the kind is typed: it implements a protobuf service
	savesManually  bool          // it is a Manual kind
	batchesCommits bool          // several steps may share a transaction
	allowsPruning  bool          // package prune may delete its empty records, so a fenced save must notice if its record has gone
	replyRetention time.Duration // how long a reply is stored under its idempotency key; zero unless the kind uses state.Deduplicate
	maxSize        int           // the size in bytes past which a state may not grow

	warnedOfSize logs.Throttle // limits the warnings about large states

	// These are for the audits in readonly.go. A readOnlyCode remembers whether some code has broken its promise not to change the state.
	readOnlyMethods  map[string]*readOnlyCode // the methods that are marked NO_SIDE_EFFECTS, by name
	readOnlyHandlers *readOnlyCode            // stands for all handlers that call state.ReadOnly
	journalHandlers  readOnlyCode             // stands for all handlers, if the kind is a journal
	keepsMapPointers atomic.Bool              // a handler has changed an entry of a state.Map through a pointer from an earlier call
	auditBudget      codec.CheckBudget        // limits the time that all activations together spend on audits

	// These outlast an activation.
	longMethods      sync.Map // from methodKey to whether the method has called grain.Await; see longcall.go
	unbatchedUntil   sync.Map // from nodeIdentity to the time.Time until which its steps are not batched; see batch.stopBatching
	inDoubtSaves     sync.Map // from nodeIdentity to the *inDoubtSave that its last activation has left
	savingOperations sync.Map // the methods and message types that have saved while the store was overloaded; see throttle.go

	// Steps and finished steps are reused, because allocating them takes a tenth of a batched request's time.
	stepPool, finishedStepPool sync.Pool

	mu     sync.RWMutex
	active map[activationHandle]*activation // the activations that have loaded their state and not ended
}

// Other packages find the Kind under grains.StateKey, and use it as one of these.
var _ interface {
	grains.Persistence
	subscriptions.Stored
	inspect.StatefulKind
	inspect.Fixture[driver.Value]
} = (*Kind)(nil)

const defaultMaxSize = 64 << 20

// Install gives kind persistent state, which is kept in store in the format f. If manual is set, it becomes a Manual kind. The function
// reminderMessage returns what the handler receives for a reminder.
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

	// Each member that hosts the kind runs three tasks for its posted calls. The first notes when members crash, which a call may have
	// caused. The second enforces the limits on methods. The third interrupts the running calls that an operator has dropped.
	cluster.WithBackground(outbox.WatchCrashes)(kind)
	cluster.WithBackground(func(ctx context.Context, node *cluster.Cluster) {
		k.outbox.Limiter.Run(ctx, node, grains.NameOfKind(ctx))
	})(kind)
	cluster.WithBackground(func(ctx context.Context, node *cluster.Cluster) {
		k.outbox.WatchDrops(ctx, node, storeadmin.New(store))
	})(kind)

	// The middleware sees every message that an actor receives or sends, and every continuation that it registers.
	kind.Props = kind.Props.With(
		actor.WithValue(grains.StateKey{}, k),
		actor.WithReceiverMiddleware(k.receive),
		actor.Internal(hooks.Key{}).WithReentry(k.wrapContinuation),
		actor.WithSenderMiddleware(k.send))
	if !manual { // tell package grain that a failed handler's changes are discarded
		kind.Props = kind.Props.With(actor.WithValue(grains.RollsBack{}, true))
	}
}

// KindOf returns what Install has added to kind, or nil.
func KindOf(kind *cluster.Kind) *Kind {
	k, _ := kind.Props.Value(grains.StateKey{}).(*Kind)
	return k
}

// SafeToRepeat implements state.SafeToRepeat. That option may be applied before Install, so it is kept in the props and not in the Kind.
func SafeToRepeat() actor.PropsOption { return actor.WithValue(safeToRepeatKey{}, true) }

type safeToRepeatKey struct{}

// Manual reports whether the kind saves only when a handler calls Save.
func (k *Kind) Manual() bool { return k.savesManually }

// Outbox returns the settings for the posted calls that the kind receives.
func (k *Kind) Outbox() *outbox.Kind { return k.outbox }

// BatchCommits lets several steps share a transaction. It implements state.BatchCommits.
func (k *Kind) BatchCommits() { k.batchesCommits = true }

// Deduplicate makes the kind store each reply under its idempotency key for the given time. It implements state.Deduplicate.
func (k *Kind) Deduplicate(retention time.Duration) { k.replyRetention = retention }

// LimitSize sets the size past which a state may not grow. It implements state.WithMaxSize.
func (k *Kind) LimitSize(bytes int) { k.maxSize = bytes }

// AllowPruning makes the kind's saves safe while package prune deletes its empty records.
func (k *Kind) AllowPruning() { k.allowsPruning = true }

// AddIndex makes each save update its identity's entries in ix. It returns the function that maintains ix in the background.
func (k *Kind) AddIndex(ix *index.Index) (maintain func(context.Context, *cluster.Cluster), _ error) {
	maintain = func(ctx context.Context, node *cluster.Cluster) { ix.Maintain(ctx, node, k.backend.Store) }
	return maintain, k.indexes.Add(ix, k.Format)
}

// Package cluster calls the next methods while a member starts, and to check the health of its stores.

// CheckName returns an error unless all of the kind's indexes name the given kind.
func (k *Kind) CheckName(kind string) error { return k.indexes.CheckName(kind) }

// Prepare creates the kind's indexes in the store, before the member serves requests.
func (k *Kind) Prepare(ctx context.Context, log *slog.Logger) error {
	return k.indexes.Prepare(ctx, k.backend.Store, log)
}

// DeliveryKinds returns the library's own kinds that deliver reminders and posted calls for the hosted kinds. Package cluster adds them to
// the member.
func (*Kind) DeliveryKinds(hosted []cluster.Kind) []cluster.Kind {
	return reminder.DeliveryKinds(hosted)
}

// Store returns a map key that is equal for the kinds that share a store, and the timeout of a call to that store. If the store's value
// can't be a map key, the key is the Kind itself, as if no other kind used the store.
func (k *Kind) Store() (key any, timeout time.Duration) {
	if reflect.ValueOf(k.backend.Store).Comparable() {
		return k.backend.Store, storeclient.Timeout
	}
	return k, storeclient.Timeout
}

// StoreRow returns the row in which the store records its ID.
func (k *Kind) StoreRow() grains.StoreRow { return storerow.Of(k.backend.Store) }

// StoreCalls returns how many calls of the kind's activations the store has answered, and when one last failed.
func (k *Kind) StoreCalls() (answered uint64, lastFailure time.Time) { return k.backend.Calls() }

// StoreTime returns the time on the store's server, or the zero time if the store has no clock of its own.
func (k *Kind) StoreTime(ctx context.Context) (time.Time, error) { return k.backend.Time(ctx) }

// PingStore returns nil if the store answers a read of the given kind within a few seconds.
func (k *Kind) PingStore(ctx context.Context, kind string) error { return k.backend.Ping(ctx, kind) }

// Driver returns the store, in which topics keep the subscriptions of the kind's grains. It implements subscriptions.Stored.
func (k *Kind) Driver() driver.Store { return k.backend.Store }

// An activationHandle is the cluster's own record of an activation. Every handler's context carries it, so it is the key by which a
// function such as state.Of finds its activation. It stays the same when the actor restarts.
type activationHandle any

func handleOf(ctx context.Context) activationHandle { return ctx.Value(grains.ActivationKey{}) }

// activationByHandle returns the registered activation with the given handle, or nil.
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
