package link

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// Config is the part of remote.Config that an [Endpoint] needs. It must be valid and have
// its defaults filled in.
type Config struct {
	System  string // the node's system ID, which changes at every start
	Cluster string // a peer must name the same cluster
	Client  bool   // the node does not listen
	Types   *wire.Types

	TLS                *tls.Config // nil for plaintext
	ClientCertificates bool        // see AcceptsClientCertificates
	Dial               func(ctx context.Context, address string) (net.Conn, error)
	DialFilter         func(address string) error // returns an error for an address that must not be dialed; may be nil
	Services           []Service                  // further gRPC services on the node's port

	Lanes           int // per link
	MaxMessageBytes int
	QueueBytes      int // limits the messages that one link has queued

	Heartbeat         time.Duration // the interval between heartbeats
	AdaptiveHeartbeat bool          // skip heartbeats that the peer's timeout does not require
	DeadAfter         time.Duration // how long a peer may be silent before this node gives up on it
}

// Limits on the values in a [Config]. MinMessageBytes and MaxMessageBytes are the bounds
// for Config.MaxMessageBytes.
const (
	MaxLanes        = 16
	MinMessageBytes = wire.BatchBytes
	MaxMessageBytes = 1 << 30
)

// Node is an [Endpoint]'s interface to the local actors. Its methods are called
// concurrently and must not block.
type Node interface {
	// Address returns the address at which other nodes reach this one.
	Address() string
	// Logger returns the logger for operational warnings.
	Logger() *slog.Logger
	// Receive delivers the messages in a batch, and returns a bounce signal for each one
	// that could not be delivered.
	Receive(from Peer, batch *wire.Reader) (bounces []*remotepb.Signal)
	// Undelivered reports a message for an actor at address that was rejected or bounced.
	Undelivered(address string, m wire.Message, reason error)
	// Failed is like Undelivered for a request, whose caller has received the error.
	Failed(address string, m wire.Message, reason error)
	// Watched registers an actor at address as a watcher of a local actor.
	Watched(address string, w Watch)
	// Unwatched removes a watch registered by Watched.
	Unwatched(address string, w Watch)
	// Terminated notifies a local watcher that an actor at address is gone.
	Terminated(address string, w Watch, reason error)
	// GaveUp reports that a caller at address has stopped waiting for its reply.
	GaveUp(address, requester string)
}
