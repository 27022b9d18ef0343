package cluster

import (
	"context"
	"log/slog"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// withSystemKinds returns the application's kinds and those that the library needs beside them.
func withSystemKinds(kinds []Kind) []Kind {
	all := slices.Clone(kinds)
	for _, k := range kinds {
		if companion, ok := k.Props.Value(grains.CompanionKey{}).(func([]Kind) Kind); ok {
			all = append(all, companion(kinds))
		}
	}
	for _, k := range kinds {
		if p := grains.PersistenceOf(k.Props); p != nil {
			return append(all, p.(deliverer).DeliveryKinds(kinds)...)
		}
	}
	return all
}

// A deliverer is the part of a grains.Persistence that needs the types of this package.
type deliverer interface {
	// DeliveryKinds returns the kinds that deliver the reminders and posted messages of the given ones.
	DeliveryKinds(hosted []Kind) []Kind
}

// storedKinds returns the kinds with persistent state, by name.
func storedKinds(kinds []Kind) map[string]grains.Persistence {
	byName := make(map[string]grains.Persistence)
	for _, k := range kinds {
		if p := grains.PersistenceOf(k.Props); p != nil {
			byName[k.Name] = p
		}
	}
	return byName
}

// storeUsers returns the rows of the kinds that use stores without having state, by name.
func storeUsers(kinds []Kind) map[string][]grains.StoreRow {
	byName := make(map[string][]grains.StoreRow)
	for _, k := range kinds {
		if rows, ok := k.Props.Value(grains.StoresKey{}).([]grains.StoreRow); ok {
			byName[k.Name] = rows
		}
	}
	return byName
}

// prepareStores lets the kinds with persistent state create what they need in their stores.
func prepareStores(ctx context.Context, kinds []Kind, log *slog.Logger) error {
	ctx = context.WithValue(ctx, grains.Logger{}, log)
	for _, k := range kinds {
		if p := grains.PersistenceOf(k.Props); p != nil {
			if err := p.Prepare(ctx, log); err != nil {
				return err
			}
		}
	}
	return nil
}
