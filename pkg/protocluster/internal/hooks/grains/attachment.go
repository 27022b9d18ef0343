package grains

import "context"

// An Attachment is a part of a node that belongs to a package above package cluster.
type Attachment interface {
	// Finish completes its work, or gives up when ctx is done. The node is leaving and has no activations, but can still make calls.
	Finish(ctx context.Context)
	// Stop ends its goroutines. Its error reports what the node's shutdown has lost.
	Stop(ctx context.Context) error
}
