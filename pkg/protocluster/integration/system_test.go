//go:build integration

package integration_test

import (
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/automanaged"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
)

// system returns the provider and lookup under test: those of a strict cluster if there
// is a store, and those of an eventual cluster otherwise.
func (c nodeConfig) system() (cluster.Provider, cluster.IdentityLookup) {
	if c.Place.Store == "" {
		return automanaged.NewWith(automanaged.Config{Bind: c.Bind, Seeds: []string{c.Seed}}), disthash.New()
	}
	return c.Place.provider(), partition.New()
}
