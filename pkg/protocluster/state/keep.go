package state

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/dispatch"
)

// Keep gives each virtual actor of a kind a value of type T that is persisted in store.
// Handlers access the value with [Of]. Most kinds should use [Edition.Durable] instead, which also
// makes retries safe and discards the changes of a failed call.
//
// The value is loaded before the handler receives *actor.Started. Changes are saved when a
// handler or continuation returns, even if it responded with an error (see [RollbackOnError]),
// and replies are held until the save succeeds. If the save fails, the caller receives an error
// instead of the reply, and the activation stops without receiving *actor.Stopping. The next
// activation starts from the stored state. A kind can have only one Keep or [KeepJournal] option.
//
// The caller owns store, and must not close it until the nodes have left the cluster.
func Keep[T any](store Store, t Type[T]) cluster.KindOption {
	c, err := t.codec()
	return kindOption(store, &keeper{codec: c, manual: t.Manual}, err)
}

// SafeToRepeat declares that a kind's handlers affect nothing but their own state, events
// and reminders, or that their other effects are safe to repeat. Use it together with
// [Edition.Durable], [Keep] or [KeepJournal].
//
// If a save fails and nothing was written, a request to such a kind counts as not
// executed: the cluster retries it, and reports [actor.ErrNotDelivered] if time runs out.
// Without this option the caller receives [actor.ErrUnknownOutcome], and only requests
// marked [cluster.Idempotent] are retried. With [Deduplicate], a request that changes nothing
// needs no commit unless its caller supplied the key.
func SafeToRepeat() cluster.KindOption {
	return func(kind *cluster.Kind) {
		if kind.Props != nil { // Join reports missing Props
			kind.Props = kind.Props.With(actor.WithValue(noSideEffectsKey{}, true))
		}
	}
}

// NoSideEffects is the same as [SafeToRepeat].
//
// Deprecated: Use [SafeToRepeat]. Unlike protobuf's NO_SIDE_EFFECTS, the option allows changes to the state.
func NoSideEffects() cluster.KindOption { return SafeToRepeat() }

type noSideEffectsKey struct{}

// kindOption returns an option that installs a copy of k that uses store, or makes Join fail with err.
func kindOption(store Store, k *keeper, err error) cluster.KindOption {
	if err == nil && isNil(store) {
		err = errors.New(`the store is nil; open one, for example with sqlite.Open(ctx, "shop.db")`)
	}
	return func(kind *cluster.Kind) {
		switch {
		case err != nil:
			kind.Refuse(fmt.Errorf("state: kind %q: %w", kind.Name, err))
			return
		case kind.Props == nil:
			return // Join reports this
		case kind.Props.Value(grains.StateKey{}) != nil:
			kind.Refuse(fmt.Errorf("state: kind %q has two state.Keep or state.KeepJournal options, but an identity stores one value;"+
				" combine the types in one struct, and note that state.Durable includes such an option", kind.Name))
			return
		}
		own := &keeper{backend: backend{store: store}, codec: k.codec, manual: k.manual, journal: k.journal,
			active: make(map[host]*activation), readOnlyMethods: readOnlyMethods(kind.Service)}
		own.effects = effectsOf(store)
		if own.work, _ = workOf(store); own.work != nil {
			cluster.WithBackground(watchCrashes)(kind)
			cluster.WithBackground(func(ctx context.Context, node *cluster.Cluster) {
				dispatch.Run(ctx, queuedKind{own, node, kind.Name}, own.limits)
			})(kind)
		}
		kind.Props = kind.Props.With(actor.WithValue(grains.StateKey{}, own),
			actor.WithReceiverMiddleware(own.receive), actor.WithReentry(own.reenter), actor.WithSenderMiddleware(own.send))
	}
}

// keeperOption returns the option with the given name, which calls set to configure a kind that
// already has persistent state.
func keeperOption(name string, set func(kind *cluster.Kind, k *keeper) error) cluster.KindOption {
	return func(kind *cluster.Kind) {
		if kind.Props == nil {
			return // Join reports this
		}
		var err error
		switch k, ok := kind.Props.Value(grains.StateKey{}).(*keeper); {
		case !ok:
			err = errors.New("it must follow a valid option that gives the kind state, such as state.Edition2026.Durable")
		case k.manual:
			err = errors.New("it cannot be combined with Type.Manual")
		default:
			err = set(kind, k)
		}
		if err != nil {
			kind.Refuse(fmt.Errorf("state: kind %q cannot use state.%s: %w", kind.Name, name, err))
		}
	}
}

func isNil(store Store) bool {
	v := reflect.ValueOf(store)
	nilPointer := v.Kind() == reflect.Pointer && v.IsNil()
	return store == nil || nilPointer
}

// A keeper holds the configuration of one kind and tracks its activations in this process.
type keeper struct {
	backend

	codec   *codec.Codec
	manual  bool
	journal *journal // nil unless the kind stores events

	indexes []*index
	unique  bool // one of them is

	retries         retries
	limits          map[string]dispatch.Limit // by method
	batches         bool
	rollback        bool
	retention       time.Duration // of replies; zero unless the kind uses Deduplicate
	readOnlyMethods map[string]*readOnlyMethod
	refusals        sync.Map // the time.Time until which steps are not batched, by place
	postedTypes     sync.Map // *postedType by Payload.Type
	writers         sync.Map // the set of each operation that has led to a save

	stepPool, entryPool sync.Pool // allocating them takes a tenth of a batched request's time

	mu     sync.RWMutex
	active map[host]*activation
}

// Other packages find the keeper under grains.StateKey, and assert it to these interfaces at run time.
var (
	_ grains.Calendar                = (*keeper)(nil)
	_ grains.Decoder[Value]          = (*keeper)(nil)
	_ grains.Deliverer[cluster.Kind] = (*keeper)(nil)
	_ grains.Fixture                 = (*keeper)(nil)
	_ grains.NameChecker             = (*keeper)(nil)
	_ grains.Outbox                  = (*keeper)(nil)
	_ grains.Preparer                = (*keeper)(nil)
	_ grains.Replayer[Value]         = (*keeper)(nil)
	_ grains.Stasher                 = (*keeper)(nil)
	_ grains.Steps                   = (*keeper)(nil)
	_ grains.Stored                  = (*keeper)(nil)
	_ inspect.Keeper                 = (*keeper)(nil)
)

// A host is the cluster's record of an activation, which the handler's context provides. It stays the
// same when the actor restarts.
type host any

func hostOf(ctx context.Context) host { return ctx.Value(grains.ActivationKey{}) }

// A place is an identity on a node. Several nodes in one process may share a keeper.
type place struct {
	node *cluster.Cluster
	id   cluster.Identity
}

func (k *keeper) at(h host) *activation {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.active[h]
}

func (k *keeper) enter(a *activation) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.active[hostOf(a.home)] = a
}

func (k *keeper) leave(a *activation) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.active[hostOf(a.home)] == a {
		delete(k.active, hostOf(a.home))
	}
}

// Stash implements grains.Stasher. A later instance must recognize a posted message or reminder, so it returns
// such a message as it arrived rather than as the handler saw it.
func (k *keeper) Stash(ctx context.Context) any {
	handler, _ := actor.FromContext(ctx)
	if s := currentStep(ctx); s != nil && s.sender == handler.Sender() {
		s.stashes = true
		if s.arrival.Durable() {
			return s.request.ctx.Message()
		}
	}
	return handler.Message()
}
