// Package kinds keeps its map in a channel of capacity one. Receiving the map acquires
// it, and sending it back releases it.
package kinds

import (
	"errors"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

var (
	errName  = errors.New("kinds: a name must be non-empty and contain no slash")
	errTaken = errors.New("kinds: the name is taken")
)

// Registry holds the kinds that one member can host.
type Registry struct {
	hand chan map[string]*cluster.Kind
}

// New returns an empty registry.
func New() *Registry {
	r := &Registry{hand: make(chan map[string]*cluster.Kind, 1)}
	r.hand <- map[string]*cluster.Kind{}
	return r
}

// Register adds k to the registry.
func (r *Registry) Register(k cluster.Kind) error {
	if _, _, slash := strings.Cut(k.Name, "/"); slash || k.Name == "" {
		return errName
	}
	kinds := <-r.hand
	defer func() { r.hand <- kinds }()
	if kinds[k.Name] != nil {
		return errTaken
	}
	kinds[k.Name] = &k
	return nil
}

// Lookup returns the kind with the given name.
func (r *Registry) Lookup(name string) (cluster.Kind, bool) {
	kinds := <-r.hand
	defer func() { r.hand <- kinds }()
	if k := kinds[name]; k != nil {
		return *k, true
	}
	return cluster.Kind{}, false
}

// Kinds returns the names of all kinds.
func (r *Registry) Kinds() []string {
	kinds := <-r.hand
	defer func() { r.hand <- kinds }()
	var names []string
	for name := range kinds {
		at, _ := slices.BinarySearch(names, name)
		names = slices.Insert(names, at, name)
	}
	return names
}

// Hosts returns deep copies of the members that are up and advertise kind.
func Hosts(members []cluster.Member, kind string) []cluster.Member {
	var hosts []cluster.Member
	for _, m := range members {
		if m.Status == cluster.Up && m.Hosts(kind) {
			m.Kinds = slices.Clone(m.Kinds)
			hosts = append(hosts, m)
		}
	}
	return hosts
}
