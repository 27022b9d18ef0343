package operator

import (
	"context"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// An inspectable is one of the library's stores, or a type that embeds one.
type inspectable interface {
	// Inspect returns the store's tables, or nil unless store is the receiver itself.
	Inspect(key bridge.Key, store any) inspect.Tables
}

// tables returns the tables of the store's base. It returns inspect.ErrUnsupported if the base is a custom store, or if a wrapper
// changes identities, since the tables would then show and change the wrong rows.
func (d Database) tables(ctx context.Context) (inspect.Tables, error) {
	var t inspect.Tables
	base := d.store.Base()
	if s, ok := base.(inspectable); ok {
		t = s.Inspect(bridge.Key{}, base)
	}
	if t == nil {
		return nil, inspect.ErrUnsupported
	}
	if d.store == base {
		return t, nil
	}

	samples, err := samplesOf(ctx, t)
	if err != nil {
		return nil, err
	}
	after := cluster.Identity{Kind: samples[0].To.Kind, Identity: "protocluster"}
	if !scan.Passes(ctx, d.store, time.Now(), after, samples) {
		return nil, inspect.ErrUnsupported
	}
	return wrappedTables{t, d.store}, nil
}

// samplesOf returns a message for each kind that has state or messages in t, and at least one.
func samplesOf(ctx context.Context, t inspect.Tables) ([]driver.Message, error) {
	var kinds []string
	for _, table := range []inspect.Table{inspect.States, inspect.Outbox} {
		found, err := t.Kinds(ctx, table)
		if err != nil {
			return nil, err
		}
		kinds = append(kinds, found...)
	}
	if len(kinds) == 0 {
		kinds = []string{outbox.RecordKind}
	}
	slices.Sort(kinds)

	var samples []driver.Message
	for _, kind := range slices.Compact(kinds) {
		id := cluster.Identity{Kind: kind, Identity: "protocluster.ping"}
		samples = append(samples, driver.Message{ID: id.String(), From: id, To: id, Due: scan.Immediately(), Wake: scan.Immediately()})
	}
	return samples, nil
}

// wrappedTables are the tables of a wrapper's base store.
type wrappedTables struct {
	inspect.Tables

	wrapper driver.Store
}

// Payload returns the data of a message as its receiver would get it from the wrapper.
func (t wrappedTables) Payload(ctx context.Context, id string) ([]byte, error) {
	found, err := t.Messages(ctx, inspect.Query{ID: id, Limit: 1})
	if err != nil || len(found) == 0 {
		return nil, err
	}
	data, err := t.Tables.Payload(ctx, id)
	if err != nil || data == nil {
		return nil, err
	}
	e := found[0]
	payload, err := scan.Unwrap(ctx, t.wrapper, driver.Message{
		ID: id, From: cluster.Identity(e.From), To: cluster.Identity(e.To), Method: e.Method,
		Payload: driver.Payload{Type: e.Type, Data: data},
		Due:     e.Due, Delayed: e.Delayed, Wake: e.Wake, Attempts: e.Attempts, Error: e.Error,
	})
	return payload.Data, err
}
