// Package grains defines the actor IDs, headers and context keys that the library's
// packages share for virtual actors, which Orleans calls grains.
package grains

import (
	"net/url"
	"strings"
)

// Prefix is the prefix of every virtual actor's ID.
const Prefix = "grain/"

// Direct is prepended to a virtual actor's ID in a request that should activate the actor
// if necessary. Messages stay in order whether or not they use the prefix.
const Direct = "hail!" // part of the wire protocol

// Callers is the header in which a remote request lists the actors waiting for its reply.
const Callers = "protocluster-callers"

// Waiting is the context key under which a running handler provides the value of the
// Callers header: the handler's own actor and the actors waiting for it.
type Waiting struct{}

// ID returns the actor ID for an identity. The name is escaped, so that the ID is valid
// UTF-8 and cannot be mistaken for the ID of a child actor.
func ID(kind, name string) string { return Prefix + kind + "/" + url.PathEscape(name) }

// Parse is the inverse of ID. It returns false if id does not have that form.
func Parse(id string) (kind, name string, ok bool) {
	rest, ok := strings.CutPrefix(id, Prefix)
	kind, escaped, _ := strings.Cut(rest, "/")
	name, err := url.PathUnescape(escaped)
	return kind, name, ok && err == nil && !strings.Contains(escaped, "/")
}

// Is reports whether id equals ID(kind, name). It does not allocate unless name needs
// escaping.
func Is(id, kind, name string) bool {
	n := len(Prefix) + len(kind)
	return len(id) > n && id[n] == '/' && id[len(Prefix):n] == kind && id[:len(Prefix)] == Prefix && id[n+1:] == url.PathEscape(name)
}

// DeliveryPrefix begins the name of each kind that Join adds to deliver reminders and posted messages.
// The rest is the name of a kind that uses the same store. It is part of the wire protocol.
const DeliveryPrefix = "reminders-for:"

// IsDelivery reports whether Join has added the named kind.
func IsDelivery(kind string) bool { return strings.HasPrefix(kind, DeliveryPrefix) }
