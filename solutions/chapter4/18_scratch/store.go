package main

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/hashicorp/consul/api"
)

var errChanged = errors.New("the wallet has changed since it was loaded")

// A state is the wallet as it is stored. One write saves all of it, so the balance and the ids always agree.
type state struct {
	Balance   int
	Deposits  map[string]bool // the ids of those that have counted
	Takeovers int

	index uint64 // the key's ModifyIndex when this state was loaded or saved; 0 if there was no key
}

// A store keeps the state in one key, as JSON.
type store struct {
	consul *api.Client
	key    string
}

func (s store) load() (state, error) {
	loaded := state{Deposits: map[string]bool{}}
	pair, _, err := s.consul.KV().Get(s.key, &api.QueryOptions{RequireConsistent: true})
	if err != nil {
		return loaded, fmt.Errorf("load the wallet: %w", err)
	}
	if pair == nil {
		return loaded, nil
	}
	loaded.index = pair.ModifyIndex
	err = json.Unmarshal(pair.Value, &loaded)
	return loaded, err
}

// save writes next, unless the key has changed since next was loaded or saved. After an error other than errChanged, the
// outcome is unknown.
func (s store) save(next *state) error {
	value, err := json.Marshal(next)
	if err != nil {
		return err
	}
	// A transaction returns the new index, which KV().CAS doesn't.
	op := &api.KVTxnOp{Verb: api.KVCAS, Key: s.key, Value: value, Index: next.index}
	swapped, response, _, err := s.consul.Txn().Txn(api.TxnOps{{KV: op}}, nil)
	if err != nil {
		return fmt.Errorf("save the wallet: %w", err)
	}
	if !swapped {
		return errChanged
	}
	next.index = response.Results[0].KV.ModifyIndex
	return nil
}
