package shop

import "github.com/protocluster/workshop/pkg/protocluster/state"

// productMap holds products by SKU. For a library without state.Map, make bench-compare replaces this file with
// benchmarks/testdata/old/products.go.
type productMap = state.Map[string, Product]

// MapUnits is a query for the sum of the stored counts in all warehouses of the kind [WarehouseWithMap].
const MapUnits = `SELECT sum((value->>'Count')::bigint) FROM grain_map`
