package shop

import (
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/benchmarks/internal/path/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// These values of Config.Kind select a warehouse that stores only what a call changes.
const (
	WarehouseWithMap     = "warehouse with a state.Map"
	WarehouseWithJournal = "warehouse with a journal"
)

// MapUnits is a query for the sum of the stored counts in all warehouses of the kind [WarehouseWithMap].
const MapUnits = `SELECT sum((value->>'Count')::bigint) FROM grain_map`

// JournalUnits is like [MapUnits] for the kind [WarehouseWithJournal].
const JournalUnits = `SELECT sum((event->>'Count')::bigint) FROM grain_event`

// A keyedWarehouse finds its products by SKU.
type keyedWarehouse struct {
	find func(ctx grain.Context, sku string) *Product // returns nil for an unknown product
	add  func(ctx grain.Context, delivery *Product)   // adds to a product's count, or adds the product
}

func (w keyedWarehouse) Fill(ctx grain.Context, r *shoppb.FillRequest) (*emptypb.Empty, error) {
	for _, p := range r.GetProducts() {
		w.add(ctx, &Product{SKU: p.GetSku(), Name: p.GetName()})
	}
	return nil, nil
}

func (w keyedWarehouse) Restock(ctx grain.Context, r *shoppb.RestockRequest) (*shoppb.RestockReply, error) {
	if w.find(ctx, r.GetSku()) == nil || r.GetCount() < 1 {
		return nil, status.Error(codes.InvalidArgument, "give a known product and a positive count")
	}
	w.add(ctx, &Product{SKU: r.GetSku(), Count: r.GetCount()})
	return &shoppb.RestockReply{Count: w.find(ctx, r.GetSku()).Count}, nil
}

// mapWarehouseKind follows docs/guides/collections.md.
func mapWarehouseKind(store state.Store) cluster.Kind {
	type stock struct{ Products state.Map[string, Product] }
	w := keyedWarehouse{
		find: func(ctx grain.Context, sku string) *Product { return state.Of[stock](ctx).Products.Get(sku) },
		add: func(ctx grain.Context, delivery *Product) {
			products := &state.Of[stock](ctx).Products
			if p := products.Get(delivery.SKU); p != nil {
				p.Count += delivery.Count
			} else {
				products.Set(delivery.SKU, delivery)
			}
		},
	}
	return shoppb.NewWarehouseKind(func() shoppb.WarehouseGrain { return w }, state.Durable(store, state.Type[stock]{}))
}

// journalWarehouseKind stores each delivery as an event.
func journalWarehouseKind(store state.Store) cluster.Kind {
	type stock struct{ Products map[string]*Product }
	journal := state.Journal[stock, Product]{Apply: func(s *stock, delivery *Product) {
		if s.Products == nil {
			s.Products = map[string]*Product{}
		}
		if p := s.Products[delivery.SKU]; p != nil {
			p.Count += delivery.Count
		} else {
			s.Products[delivery.SKU] = new(*delivery)
		}
	}}
	w := keyedWarehouse{
		find: func(ctx grain.Context, sku string) *Product { return state.Of[stock](ctx).Products[sku] },
		add:  func(ctx grain.Context, delivery *Product) { state.Raise(ctx, delivery) },
	}
	return shoppb.NewWarehouseKind(func() shoppb.WarehouseGrain { return w }, state.Durable(store, journal))
}
