// Package kinds is the exercise Kinds: a registry of the kinds that a member can host.
package kinds

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Registry holds the kinds that one member can host. It is safe for concurrent use.
type Registry struct {
	mu    sync.Mutex
	kinds map[string]cluster.Kind // by name; guarded by mu
}

// New returns an empty registry.
func New() *Registry {
	return &Registry{kinds: make(map[string]cluster.Kind)}
}

// Register adds k to the registry. It returns an error if the name is empty, contains a
// slash (the separator between kind and identity), or is already registered. A duplicate
// does not replace the first registration.
func (r *Registry) Register(k cluster.Kind) error {
	switch {
	case k.Name == "":
		return errors.New("kinds: kind name is empty")
	case strings.Contains(k.Name, "/"):
		return fmt.Errorf("kinds: kind %q contains a slash, which separates kind and identity", k.Name)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, taken := r.kinds[k.Name]; taken {
		return fmt.Errorf("kinds: kind %q is already registered", k.Name)
	}
	r.kinds[k.Name] = k
	return nil
}

// Lookup returns the kind with the given name, and reports whether it is registered.
func (r *Registry) Lookup(name string) (cluster.Kind, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	k, ok := r.kinds[name]
	return k, ok
}

// Kinds returns the sorted names of all registered kinds. The caller may modify the
// returned slice.
func (r *Registry) Kinds() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Keys(r.kinds))
}

// Hosts returns the members that are up and advertise kind, in their original order. It
// does not modify members, and the result does not alias it.
func Hosts(members []cluster.Member, kind string) []cluster.Member {
	var hosts []cluster.Member
	for _, m := range members {
		if m.Status == cluster.Up && slices.Contains(m.Kinds, kind) {
			hosts = append(hosts, m)
		}
	}
	return hosts
}
