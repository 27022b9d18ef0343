package grains

import "context"

// CompanionKey is the key of a value in a kind's Props, of the type func(hosted []cluster.Kind) cluster.Kind. A member
// that hosts the kind also hosts the one that the function returns.
type CompanionKey struct{}

// TopicHeader is the header with which a topic marks a publication for a subscriber on its list. It is part of the wire protocol.
const TopicHeader = "protocluster-topic"

// TermKey is the context key for the term in which a topic has started, as a uint64. A member begins a new term when it learns
// that it was removed, which revokes the publications of the earlier one.
type TermKey struct{}

// A Publication is a message for a topic that waits for a save.
type Publication interface {
	// Size returns its size in bytes.
	Size() int
	// Send hands it to the node, which keeps it until the topic's member has confirmed it.
	Send()
	// Await waits for that confirmation, or until ctx is done.
	Await(ctx context.Context)
	// Lose reports that it won't be sent, although the changes may have been saved.
	Lose(why error)
}
