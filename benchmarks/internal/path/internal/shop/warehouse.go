package shop

import (
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/benchmarks/internal/path/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// Stock is the state of a warehouse.
type Stock struct{ Products []Product }

// A Product is one line of a warehouse's stock.
type Product struct {
	SKU, Name string
	Count     int64
}

type warehouse struct{}

func (warehouse) Fill(ctx grain.Context, r *shoppb.FillRequest) (*emptypb.Empty, error) {
	s := state.Of[Stock](ctx)
	for _, p := range r.GetProducts() {
		s.Products = append(s.Products, Product{SKU: p.GetSku(), Name: p.GetName()})
	}
	return nil, nil
}

func (warehouse) Restock(ctx grain.Context, r *shoppb.RestockRequest) (*shoppb.RestockReply, error) {
	products := state.Of[Stock](ctx).Products
	i := slices.IndexFunc(products, func(p Product) bool { return p.SKU == r.GetSku() })
	if i < 0 || r.GetCount() < 1 {
		return nil, status.Error(codes.InvalidArgument, "give a known product and a positive count")
	}
	products[i].Count += r.GetCount()
	return &shoppb.RestockReply{Count: products[i].Count}, nil
}

func warehouseKind(store state.Store) cluster.Kind {
	return shoppb.NewWarehouseKind(func() shoppb.WarehouseGrain { return warehouse{} },
		state.Edition2026.Durable(store, state.Type[Stock]{}))
}
