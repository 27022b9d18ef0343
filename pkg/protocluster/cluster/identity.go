package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// An Identity addresses a virtual actor. For example, "user/123" has the kind "user" and
// the identity "123". The kind must not contain a slash. The identity can be any
// non-empty string, subject to [WithMaxIdentityBytes].
type Identity struct {
	Kind     string
	Identity string
}

// ParseIdentity parses a string of the form "kind/identity". Everything after the first
// slash is the identity.
func ParseIdentity(s string) (Identity, error) {
	kind, name, _ := strings.Cut(s, "/")
	id := Identity{Kind: kind, Identity: name}
	return id, id.Validate()
}

func (id Identity) String() string { return id.Kind + "/" + id.Identity }

// Validate returns an error that matches [ErrInvalidIdentity] if id is malformed.
func (id Identity) Validate() error {
	kind := validateKind(id.Kind)
	if id.Identity != "" {
		return invalidIdentity(kind)
	}
	return invalidIdentity(errors.Join(kind, fmt.Errorf("cluster: identity %q has nothing after the kind; use the form "+
		"kind/identity, such as user/123", id)))
}

// grain returns the actor ID for id.
func (id Identity) grain() string { return grains.ID(id.Kind, id.Identity) }

// isAt reports whether pid refers to an activation of id.
func (id Identity) isAt(pid *actor.PID) bool { return grains.Is(pid.ID, id.Kind, id.Identity) }

// parseGrain is the inverse of Identity.grain. It returns false if s is not the ID of a
// virtual actor.
func parseGrain(s string) (Identity, bool) {
	kind, name, ok := grains.Parse(s)
	id := Identity{Kind: kind, Identity: name}
	return id, ok && id.Validate() == nil
}

// text formats id for error messages, truncating it if it is long.
func (id Identity) text() string {
	const most = 100
	if s := id.String(); len(s) <= most {
		return s
	}
	return fmt.Sprintf("%.*s… (%d bytes)", most, id.String(), len(id.String()))
}

// IdentityOf returns the identity of the current virtual actor. It returns false unless
// ctx is, or is derived from, the context of a virtual actor's handler.
func IdentityOf(ctx context.Context) (Identity, bool) {
	if a := activationOf(ctx); a != nil {
		return a.id, true
	}
	return Identity{}, false
}

// FromContext returns the node that hosts the current virtual actor. It returns nil
// unless ctx is, or is derived from, the context of a virtual actor's handler. Plain
// actors and other code must be given the [Cluster] explicitly.
func FromContext(ctx context.Context) *Cluster {
	if a := activationOf(ctx); a != nil {
		return a.node.cluster
	}
	return nil
}

type activationKey = grains.ActivationKey

// activationOf returns the current activation, or nil outside a virtual actor.
func activationOf(ctx context.Context) *activation {
	a, _ := ctx.Value(activationKey{}).(*activation)
	return a
}
