// Package kinds is the exercise Kinds: a registry of the kinds that a member can host.
package kinds

import (
	"sync"

	"github.com/protocluster/workshop/chapters/todo"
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
	return todo.Error("4.1")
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
	// Add your code here.
	return nil
}

// Hosts returns the members that are up and advertise kind, in their original order. It
// does not modify members, and the result does not alias it.
func Hosts(members []cluster.Member, kind string) []cluster.Member {
	// Add your code here.
	return nil
}
