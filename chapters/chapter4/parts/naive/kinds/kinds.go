// Package kinds is the naive stand-in for Kinds. It assumes that a cluster has only one kind.
package kinds

import "github.com/protocluster/workshop/pkg/protocluster/cluster"

// A Registry remembers the last kind that was registered.
type Registry struct{ only cluster.Kind }

// New returns an empty registry.
func New() *Registry { return &Registry{} }

// Register replaces the kind.
func (r *Registry) Register(k cluster.Kind) error {
	r.only = k
	return nil
}

// Lookup returns the kind, if it has that name.
func (r *Registry) Lookup(name string) (cluster.Kind, bool) { return r.only, r.only.Name == name }

// Kinds returns the kind's name.
func (r *Registry) Kinds() []string { return []string{r.only.Name} }

// Hosts returns all members.
func Hosts(members []cluster.Member, _ string) []cluster.Member { return members }
