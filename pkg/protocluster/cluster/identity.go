package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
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
	kind := validateKindName(id.Kind)
	if id.Identity != "" {
		return invalidIdentity(kind)
	}
	return invalidIdentity(errors.Join(kind, fmt.Errorf("cluster: identity %q has nothing after the kind; use the form "+
		"kind/identity, such as user/123", id)))
}

func (id Identity) internal() activation.Identity { return activation.Identity(id) }

// IdentityOf returns the identity of the current virtual actor. It returns false unless
// ctx is, or is derived from, the context of a virtual actor's handler.
func IdentityOf(ctx context.Context) (Identity, bool) {
	if a := activation.Of(ctx); a != nil {
		return Identity(a.ID), true
	}
	return Identity{}, false
}

// FromContext returns the node that hosts the current virtual actor. It returns nil
// unless ctx is, or is derived from, the context of a virtual actor's handler. Plain
// actors and other code must be given the [Cluster] explicitly.
func FromContext(ctx context.Context) *Cluster {
	if a := activation.Of(ctx); a != nil {
		return a.Host().(*Cluster)
	}
	return nil
}
