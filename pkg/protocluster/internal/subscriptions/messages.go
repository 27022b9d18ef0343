package subscriptions

import "github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"

// A clusterpb.Subscriptions carries every control message of package pubsub. These constructors name them.

// NewRenewal returns the message that replaces a topic's list of the plain actors in one of a node's groups.
func NewRenewal(group string, version uint64, all []*clusterpb.Subscriber) *clusterpb.Subscriptions {
	return &clusterpb.Subscriptions{Node: group, Version: version, Subscribers: all}
}

// NewChange returns the message in which m travels to or from a registry.
func NewChange(m *clusterpb.IdentityChange) *clusterpb.Subscriptions {
	return &clusterpb.Subscriptions{Control: &clusterpb.Subscriptions_Change{Change: m}}
}

// NewListCheck returns a topic's request for its registry's list, unless that has the given digest.
func NewListCheck(digest uint64) *clusterpb.Subscriptions {
	return &clusterpb.Subscriptions{Control: &clusterpb.Subscriptions_Digest{Digest: digest}}
}

// NewHandoff returns the message from a topic to its next activation.
func NewHandoff(m *clusterpb.TopicHandover) *clusterpb.Subscriptions {
	return &clusterpb.Subscriptions{Control: &clusterpb.Subscriptions_Handover{Handover: m}}
}

// NewAck returns an empty reply.
func NewAck() *clusterpb.Subscriptions { return &clusterpb.Subscriptions{} }
