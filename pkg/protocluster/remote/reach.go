package remote

import (
	"context"
	"log/slog"
)

// Unreached returns an error that matches [ErrUnreachable] if most of this node's peers
// repeatedly report that they cannot dial it, and nil otherwise. The channel is closed
// when the result may have changed.
func (r *Remote) Unreached() (look <-chan struct{}, why error) {
	u, look := r.endpoint.Unreached()
	if u != nil {
		why = u
	}
	return look, why
}

// Connected reports whether this node has an outbound connection to address. For a
// client, that connection also carries the other node's messages.
func (r *Remote) Connected(address string) bool { return r.endpoint.Connected(address) }

// Settle waits until a pending connection to address is established or abandoned, or
// until ctx is done. It does not start a connection.
func (r *Remote) Settle(ctx context.Context, address string) { r.endpoint.Settle(ctx, address) }

// Redirect rejects the messages queued for address with [ErrUnreachable], unless that
// node is connected.
func (r *Remote) Redirect(address string, reason error) { r.endpoint.Redirect(address, reason) }

// Prove asks the node at address to dial this one. It returns true if that succeeds, and
// an error if it fails or ctx is done first. Older nodes ignore the request, in which
// case Prove returns false and a nil error after 2 seconds.
func (r *Remote) Prove(ctx context.Context, address string) (bool, error) {
	return r.endpoint.Prove(ctx, address)
}

// Logger implements link.Node.
func (r inbound) Logger() *slog.Logger { return r.system.Logger() }
