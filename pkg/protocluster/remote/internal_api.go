package remote

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote/internal/link"
)

// Internal gives the other packages of this library access to operations that programs do
// not need. Its argument can be named only inside the library.
func (r *Remote) Internal(hooks.Key) internals { return internals{r} } //nolint:revive // unexported, to stay out of the docs

// internals exports operations of a Remote to the library.
type internals struct{ r *Remote }

// Unreachable returns an error that matches [ErrUnreachable] if most of this node's peers
// repeatedly report that they cannot dial it, and nil otherwise. The channel is closed
// when the result may have changed.
func (i internals) Unreachable() (look <-chan struct{}, why error) {
	u, look := i.r.endpoint.Unreachable()
	if u != nil {
		why = u
	}
	return look, why
}

// Connected reports whether this node has an outbound connection to address. For a
// client, that connection also carries the other node's messages.
func (i internals) Connected(address string) bool { return i.r.endpoint.Connected(address) }

// AwaitConnection waits until a pending connection to address is established or abandoned, or
// until ctx is done. It does not start a connection.
func (i internals) AwaitConnection(ctx context.Context, address string) {
	i.r.endpoint.AwaitConnection(ctx, address)
}

// Redirect rejects the messages queued for address with [ErrUnreachable], unless that
// node is connected.
func (i internals) Redirect(address string, reason error) { i.r.endpoint.Redirect(address, reason) }

// CheckDialBack asks the node at address to dial this one. It returns true if that succeeds, and
// an error if it fails or ctx is done first. If the node reports neither within 2 seconds,
// CheckDialBack returns false and a nil error.
func (i internals) CheckDialBack(ctx context.Context, address string) (bool, error) {
	return i.r.endpoint.CheckDialBack(ctx, address)
}

// Rejected returns the number of times this node has rejected input from other nodes, by
// reason.
func (i internals) Rejected() map[string]int { return i.r.endpoint.Rejected() }

// Disconnect closes the connections to the node with the given address and system ID, and
// refuses to connect to it again. Requests in flight fail with actor.ErrUnknownOutcome,
// and watchers of its actors receive actor.Terminated with reason. If systemID is
// empty, Disconnect applies to whichever node is at address, and that node may reconnect.
func (i internals) Disconnect(address, systemID string, reason error) {
	i.r.endpoint.Disconnect(address, systemID, reason)
}

// Reset ends the connection to the node at address, which fails the requests in flight. The next message opens a new one.
func (i internals) Reset(address string, reason error) {
	if l, err := i.r.endpoint.Link(address, false); err == nil {
		l.Reset(reason)
	}
}

// Pack encodes a one-way message for a batch that is sent inside another message. The address of to may be empty.
func (i internals) Pack(to *actor.PID, e actor.Envelope) (*wire.EncodedMessage, error) {
	return i.r.pack(to, e)
}

// MaxPacked returns the size of the largest message that this node accepts in such a batch.
func (i internals) MaxPacked() int { return i.r.config.MaxMessageBytes - wire.NestingOverhead }

// Receive delivers a message of such a batch, from the node at address, as if it had arrived by itself.
func (i internals) Receive(address string, m wire.Message) error {
	return inbound{i.r}.deliverMessage(link.Peer{Address: address}, m)
}

// Node returns what receives the batches of the connections.
func (i internals) Node() link.Node { return inbound{i.r} }

// CountRejected adds the rejection of m to the result of Rejected.
func (i internals) CountRejected(m wire.Message, why error) { i.r.endpoint.Bounce(m, why) }

func (i internals) MayStop(address string) error { return i.r.mayStop(address) }

func (i internals) Verify(ctx context.Context, address string) error { return i.r.verify(ctx, address) }

// Internal is like [Remote.Internal], for the options and operations that need no Remote.
func Internal(hooks.Key) statics { return statics{} } //nolint:revive // unexported, to stay out of the docs

// statics exports functions of this package to the library.
type statics struct{}

// WithDialFilter makes the node call f before it dials a node that is not already connected to this one. If f returns an error,
// the message is rejected. It is called concurrently and must not block. By default, any address may be dialed.
func (statics) WithDialFilter(f func(address string) error) Option {
	return func(c *Config) { c.dialFilter = f }
}

// WithMembership sets the function that reports whether the node at address belongs to the cluster. A node that does not has
// only a client's permissions. It is called concurrently and must not block. By default, every node that listens is a member.
func (statics) WithMembership(isMember func(address string) bool) Option {
	return func(c *Config) { c.isMember = isMember }
}

// IsTCP reports whether n is [TCP] itself, rather than a wrapper or a simulation.
func (statics) IsTCP(n Network) bool { return isTCP(n) }

// Explain returns a one-line description of a connection error from a call made through
// [Remote.Dial], with a hint about what to check.
func (statics) Explain(err error) string { return link.Explain(err) }
