// Package providers lists the cluster providers that a program has imported, so that package service can offer them without
// linking the others. Package database/sql does the same for its drivers.
package providers

import "github.com/protocluster/workshop/pkg/protocluster/cluster"

// A Provider can check its settings before a node joins.
type Provider interface {
	cluster.Provider
	cluster.Checker
}

// Flags holds the values of a service's flags for the providers. An empty field selects the provider's default.
type Flags struct {
	Consul     struct{ Address, TokenFile, Prefix string }
	Etcd       struct{ Endpoints, Username, PasswordFile, Prefix string } // Endpoints is a comma-separated list
	Kubernetes struct{ Server, TokenFile, Namespace string }
}

//nolint:gochecknoglobals // it describes the binary, and doesn't change after initialization
var imported = map[string]func(Flags) Provider{}

// Register makes a provider available under the name of its package. Only an init function may call it.
func Register(name string, create func(Flags) Provider) { imported[name] = create }

// Lookup returns the constructor of a provider, or nil if the program doesn't import it.
func Lookup(name string) func(Flags) Provider { return imported[name] }
