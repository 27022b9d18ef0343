package state

import (
	"context"
	"fmt"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// StoreState implements grains.Fixture.
func (k *keeper) StoreState(ctx context.Context, kind, identity string, state any) error {
	if reflect.TypeOf(state) != reflect.TypeOf(k.codec.fresh()) {
		return fmt.Errorf("the state of kind %q is a %s, not a %v", kind, k.codec.name, reflect.TypeOf(state).Elem())
	}
	id := cluster.Identity{Kind: kind, Identity: identity}
	value, err := k.codec.value(state)
	if err != nil {
		return err
	}
	r, err := k.store.Load(ctx, id, actor.Token{})
	if err != nil {
		return err
	}
	return k.store.Save(ctx, &Change{ID: id, From: r.Version, Version: r.Version + 1, State: value})
}

// CopyState implements grains.Fixture.
func (k *keeper) CopyState(ctx context.Context) (any, error) {
	data, err := k.codec.encode(of(ctx).state.value)
	if err != nil {
		return nil, err
	}
	state := k.codec.fresh()
	return state, k.codec.decode(data, state)
}

// DecodeState lets package testkit describe a stored state.
func (k *keeper) DecodeState(stored Value) (any, error) { return k.codec.read(stored) }

// DecodeEvent lets package testkit describe a stored event. The kind must have a journal.
func (k *keeper) DecodeEvent(stored Value) (any, error) { return k.journal.events.read(stored) }
