// Package storerow keeps a store's ID, and the claims of the clusters that use it, in an ordinary row of that store. A restored
// database therefore keeps its ID, and a custom store needs no method for it. Package cluster/internal/peers has the rules.
//
// [Save] also writes the library's other rows of that sort, such as the record of an index.
package storerow

import (
	"context"
	"crypto/rand"
	"encoding/json/v2"
	"errors"
	"fmt"
	"maps"
	random "math/rand/v2"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// Kind is the kind under which the row is stored. No member hosts it.
const Kind = "protocluster.store"

type row struct{ store driver.Store }

// Of returns the row of store.
func Of(store driver.Store) grains.StoreRow { return row{store} }

func (r row) MemoryID() string {
	if memory, ok := r.store.Base().(interface{ ID(key hooks.Key) string }); ok {
		return memory.ID(hooks.Key{})
	}
	return ""
}

func (r row) Update(ctx context.Context, change func(*grains.StoreRecord)) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("the store panicked: %v", v)
		}
	}()
	for {
		err := r.tryUpdate(ctx, change)
		if !errors.Is(err, driver.ErrStale) || ctx.Err() != nil {
			return err
		}
	}
}

func (r row) tryUpdate(ctx context.Context, change func(*grains.StoreRecord)) error {
	id := cluster.Identity{Kind: Kind, Identity: "self"}
	stored, err := r.store.Load(ctx, id, actor.Token{})
	if err != nil {
		return err
	}

	var old grains.StoreRecord
	_ = json.Unmarshal(stored.State.JSON, &old) // a row that is missing or damaged gets a new ID
	next := grains.StoreRecord{ID: old.ID, Claims: make(map[string]grains.StoreClaim)}
	if next.ID == "" {
		next.ID = rand.Text()
	}
	maps.Copy(next.Claims, old.Claims)

	change(&next)
	if next.ID == old.ID && maps.Equal(next.Claims, old.Claims) {
		return nil
	}

	data, err := json.Marshal(next, json.Deterministic(true))
	if err != nil {
		return err
	}
	return Save(ctx, r.store, id, stored.Version, data)
}

// Save replaces the given version of a row that the library keeps for itself, and that no member hosts. Version 0 creates the row.
// Save returns [driver.ErrStale] if the row has another version.
func Save(ctx context.Context, store driver.Store, id cluster.Identity, version uint64, data []byte) error {
	return store.Save(ctx, &driver.Change{ID: id, Writer: random.Uint64N(1 << 63), From: version, Version: version + 1,
		State: driver.Value{Type: 1, JSON: data}})
}
