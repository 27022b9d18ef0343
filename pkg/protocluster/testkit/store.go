package testkit

import "github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test/memstore"

// ViewStore is an in-memory view store with fault injection.
type ViewStore = memstore.Store

// NewViewStore returns an empty [ViewStore].
func NewViewStore() *ViewStore { return memstore.New() }
