package state

import (
	"bytes"
	"context"
	"fmt"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// StoreState implements grains.Fixture.
func (k *keeper) StoreState(ctx context.Context, kind, identity string, state any) error {
	if reflect.TypeOf(state) != reflect.TypeOf(k.codec.Fresh()) {
		return fmt.Errorf("the state of kind %q is a %s, not a %v", kind, k.codec.Name(), reflect.TypeOf(state).Elem())
	}
	id := cluster.Identity{Kind: kind, Identity: identity}
	value, err := asValue(k.codec.Value(state))
	if err != nil {
		return err
	}
	keys, err := indexKeysOf(k.indexes, state, nil)
	if err != nil {
		return err
	}
	r, err := k.store.Load(ctx, id, actor.Token{})
	if err != nil {
		return err
	}
	return k.store.Save(ctx, &Change{ID: id, From: r.Version, Version: r.Version + 1, State: value, Indexes: keys})
}

// CopyState implements grains.Fixture.
func (k *keeper) CopyState(ctx context.Context) (any, error) {
	data, err := k.codec.Encode(of(ctx).state.value)
	if err != nil {
		return nil, err
	}
	state := k.codec.Fresh()
	return state, k.codec.Decode(data, state)
}

// DecodeState lets package testkit describe a stored state.
func (k *keeper) DecodeState(stored Value) (any, error) {
	return k.codec.Read(stored.Type, stored.JSON)
}

// DecodeEvent lets package testkit describe a stored event. The kind must have a journal.
func (k *keeper) DecodeEvent(stored Value) (any, error) {
	return k.journal.events.Read(stored.Type, stored.JSON)
}

// ReplayTwice lets package testkit check that Apply is deterministic. It applies events to an empty state,
// calls between, and applies them to another. It returns the first event after which the states differ and the
// field that differs, or "" if there is none. The kind must have a journal.
func (k *keeper) ReplayTwice(events []Value, between func()) (event Value, field string) {
	j := k.journal
	first, second, encoded := j.state.Fresh(), j.state.Fresh(), make([][]byte, len(events))
	for i, e := range events {
		if j.replay(first, e) != nil {
			return Value{}, "" // an activation reports this
		}
		encoded[i], _ = j.state.Encode(first) // a journal's state need not be storable
	}
	between()
	for i, e := range events {
		_ = j.replay(second, e) // it was decoded above
		data, err := j.state.Encode(second)
		if err != nil && i == len(events)-1 {
			if field, differs := j.state.Compare(first, second); differs {
				return e, field
			}
		}
		if err == nil && !bytes.Equal(data, encoded[i]) {
			x, y := j.state.Fresh(), j.state.Fresh()
			_, _ = j.state.Decode(encoded[i], x), j.state.Decode(data, y) // at worst, the field is the whole state
			field, _ = j.state.Compare(x, y)
			return e, field
		}
	}
	return Value{}, ""
}
