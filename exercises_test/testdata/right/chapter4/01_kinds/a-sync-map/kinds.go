// Package kinds uses a sync.Map, whose LoadOrStore checks and writes atomically.
package kinds

import (
	"fmt"
	"sort"
	"strings"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Registry holds the kinds that one member can host.
type Registry struct {
	byName sync.Map // name to cluster.Kind
}

// New returns an empty registry.
func New() *Registry { return new(Registry) }

// Register adds k to the registry.
func (r *Registry) Register(k cluster.Kind) error {
	if len(k.Name) == 0 || strings.Count(k.Name, "/") > 0 {
		return fmt.Errorf("kinds: invalid kind name %q", k.Name)
	}
	if _, taken := r.byName.LoadOrStore(k.Name, k); taken {
		return fmt.Errorf("kinds: %q is already registered", k.Name)
	}
	return nil
}

// Lookup returns the kind with the given name.
func (r *Registry) Lookup(name string) (cluster.Kind, bool) {
	k, ok := r.byName.Load(name)
	if !ok {
		return cluster.Kind{}, false
	}
	return k.(cluster.Kind), true
}

// Kinds returns the names of all kinds.
func (r *Registry) Kinds() []string {
	names := []string{}
	for name := range r.byName.Range {
		names = append(names, name.(string))
	}
	sort.Strings(names)
	return names
}

// Hosts returns the members that are up and advertise kind.
func Hosts(members []cluster.Member, kind string) []cluster.Member {
	hosts := make([]cluster.Member, 0, len(members))
	for _, m := range members {
		for _, promised := range m.Kinds {
			if promised == kind && m.Status == cluster.Up {
				hosts = append(hosts, m)
				break
			}
		}
	}
	return hosts
}
