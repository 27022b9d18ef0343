// Package consulstore keeps the state of your Wallet in Consul, for the parts lab and the wallet lab.
package consulstore

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/hashicorp/consul/api"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
)

// A Store is the [wallet.Store] of the Wallet exercise. It keeps one wallet in one key, as JSON.
type Store struct {
	Consul *api.Client
	Key    string
	Accept func(stored, next wallet.State) bool // decides every write; normally [wallet.Accept]
}

// Load returns the stored state, or the zero State if nothing has been saved.
func (s Store) Load(ctx context.Context) (wallet.State, error) {
	state, _, err := s.read(ctx)
	return state, err
}

// Save replaces the stored state if Accept allows it, and otherwise returns [wallet.ErrRejected].
// After any other error, the write may or may not have been applied.
//
// The Wallet exercise promises that no other write comes between Accept and the write that it allows. Consul
// can't run Accept, so Save runs it here, and uses compare-and-swap to write only if the key is unchanged.
func (s Store) Save(ctx context.Context, state wallet.State) error {
	value, err := json.Marshal(state)
	if err != nil {
		return fmt.Errorf("consulstore: encode %s: %w", s.Key, err)
	}
	next, err := s.decode(value) // Accept must see only the fields that will be stored
	if err != nil {
		return err
	}
	for {
		stored, index, err := s.read(ctx)
		if err != nil {
			return err
		}
		if !s.Accept(stored, next) {
			return wallet.ErrRejected
		}
		pair := &api.KVPair{Key: s.Key, Value: value, ModifyIndex: index}
		swapped, _, err := s.Consul.KV().CAS(pair, new(api.WriteOptions).WithContext(ctx))
		if err != nil {
			return fmt.Errorf("consulstore: write %s: %w", s.Key, err)
		}
		if swapped {
			return nil
		}
		// Another write came in between. Only Accept may reject this one, so it decides again.
	}
}

// read returns the stored state and the index of its last change. The index of a missing key is 0,
// which makes a compare-and-swap succeed only if the key is still missing.
func (s Store) read(ctx context.Context) (state wallet.State, index uint64, err error) {
	// By default, a Consul leader that has just been replaced may still answer from memory, like the stale
	// owner of the Balance exercise. A consistent read makes it check with a majority first.
	options := &api.QueryOptions{RequireConsistent: true}
	pair, _, err := s.Consul.KV().Get(s.Key, options.WithContext(ctx))
	if err != nil {
		return wallet.State{}, 0, fmt.Errorf("consulstore: read %s: %w", s.Key, err)
	}
	if pair == nil {
		return wallet.State{}, 0, nil
	}
	state, err = s.decode(pair.Value)
	return state, pair.ModifyIndex, err
}

func (s Store) decode(value []byte) (wallet.State, error) {
	var state wallet.State
	if err := json.Unmarshal(value, &state); err != nil {
		return wallet.State{}, fmt.Errorf("consulstore: decode %s: %w", s.Key, err)
	}
	return state, nil
}
