package actor

import "github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"

// This file sends the messages of a stream to a reader on another node. Each is the reply to one of the reader's requests. They wait
// in a grains.StreamQueue, without being encoded, until the connection has room for them.

// A streamTransport is a Transport that can wait for room before it sends a reply.
type streamTransport interface{ SendStream(f *grains.StreamQueue) }

// RespondThrough is like Respond, but a reply to the other node that f belongs to waits in f, and skips any middleware.
func (internals) RespondThrough(c Context, f *grains.StreamQueue, message any) {
	node := c.cell.system.attachment.Load()
	to := c.sender
	t, supportsStreams := node.transport.(streamTransport)
	isRemoteFuture := to.isFuture() && to.future == nil && !node.local(to.Address) // only a local PID points to its Future
	if !supportsStreams || !isRemoteFuture || to.Address != f.Address {
		c.Respond(message)
		return
	}
	wasEmpty := f.Add(grains.StreamReply{To: to.ID, Message: asReply(message)})
	if wasEmpty { // otherwise the transport already has f
		t.SendStream(f)
	}
}
