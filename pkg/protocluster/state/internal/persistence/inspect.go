package persistence

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeadmin"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file lets tools look at a kind's state from outside its handlers. The dashboard and the admin commands use the interface
// inspect.StatefulKind, and package testkit uses inspect.Fixture to set up and check a test.

// Database returns the operations that an operator can run on the kind's store.
func (k *Kind) Database() inspect.Database { return storeadmin.New(k.backend.Store) }

// Unreadable returns the reason why this release can't decode the stored state of id, or "" if it can. An error means that the check
// itself has failed.
func (k *Kind) Unreadable(ctx context.Context, id inspect.Identity) (why string, err error) {
	record, err := k.backend.Store.Load(ctx, cluster.Identity(id), actor.Token{}) // without a token, the read fences no activation
	if err == nil {
		_, err = k.Read(ctx, k.backend.Store, cluster.Identity(id), &record) // decodes the state, or replays a journal's events
	}
	if errors.Is(err, wire.ErrUnreadable) {
		return err.Error(), nil
	}
	return "", err
}

// StoreState writes state, which points to a value of the kind's state type, directly into an identity's record. No handler runs.
func (k *Kind) StoreState(ctx context.Context, kind, identity string, state any) error {
	if reflect.TypeOf(state) != reflect.TypeOf(k.Codec().Fresh()) {
		return fmt.Errorf("the state of kind %q is a %s, not a %v", kind, k.Codec().Name(), reflect.TypeOf(state).Elem())
	}

	// Encode the state, and compute its keys in the kind's indexes.
	value, err := codec.AsValue(k.Codec().PrepareValue(state))
	if err != nil {
		return err
	}
	exists := value.JSON != nil // an identity without a stored state has no keys
	indexKeys, err := k.indexes.Keys(storeclient.Logger(ctx), state, nil, exists)
	if err != nil {
		return err
	}

	id := cluster.Identity{Kind: kind, Identity: identity}
	record, err := k.backend.Store.Load(ctx, id, actor.Token{}) // a save must name the version that it replaces
	if err != nil {
		return err
	}
	return k.backend.Store.Save(ctx,
		&driver.Change{ID: id, From: record.Version, Version: record.Version + 1, State: value, Indexes: indexKeys})
}

// CopyState returns a deep copy of the state in memory. The context must be that of one of the grain's handlers.
func (k *Kind) CopyState(ctx context.Context) (any, error) {
	data, err := k.Codec().Encode(activationOf(ctx).workingCopy.value)
	if err != nil {
		return nil, err
	}

	state := k.Codec().Fresh()
	return state, k.Codec().Decode(data, state)
}
