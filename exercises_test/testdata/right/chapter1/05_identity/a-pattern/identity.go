// Package identity is the exercise Identity: an unambiguous address for a virtual actor.
package identity

import (
	"fmt"
	"regexp"
)

// Identity names a virtual actor. Kind is the type of actor, and Name identifies one
// actor of that kind. Neither may be empty, and Kind must not contain a slash.
type Identity struct {
	Kind string // for example, "user"
	Name string // for example, "123"
}

var pattern = regexp.MustCompile(`(?s)^([^/]+)/(.+)$`)

// Parse parses a string such as "user/123". Everything after the first slash is the name,
// unchanged. Parse returns an error if the slash, the kind or the name is missing.
func Parse(text string) (Identity, error) {
	parts := pattern.FindStringSubmatch(text)
	if parts == nil {
		return Identity{}, fmt.Errorf("identity: invalid identity %q: want kind/name, such as user/123", text)
	}
	return Identity{Kind: parts[1], Name: parts[2]}, nil
}

// String formats id so that Parse returns the same identity.
func (id Identity) String() string {
	return fmt.Sprintf("%s/%s", id.Kind, id.Name)
}
