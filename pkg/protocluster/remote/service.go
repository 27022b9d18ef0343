package remote

import (
	"context"
	"fmt"
	"net"

	"google.golang.org/grpc"

	"github.com/protocluster/workshop/pkg/protocluster/remote/internal/link"
)

// A Service is an additional gRPC service on a node's port. It has these fields:
//
//	Desc *grpc.ServiceDesc // from the generated code
//	Impl any               // the implementation
//
// Anyone who can connect to the node can call the service. With TLS, that is any holder
// of a trusted certificate, including cluster clients. Messages must be protobuf messages
// within [Config.MaxMessageBytes]. Panics in handlers are not recovered.
//
// A connection carries about 1,000 concurrent calls, and further calls wait. Headers are
// limited to 16 KiB. After 12 times [Config.DeadAfter], an idle connection is closed, and
// a unary or server-streaming call whose request has not arrived is canceled.
//
// [Remote.Stop] cancels the handlers' contexts and waits for them for at most DeadAfter,
// so a handler may stop its own node.
type Service = link.Service

// WithService adds a gRPC service to the node's port; see [Service]. It has no effect on
// a client.
func WithService(desc *grpc.ServiceDesc, impl any) Option {
	return func(c *Config) { c.Services = append(c.Services, Service{Desc: desc, Impl: impl}) }
}

// Dial returns a dedicated connection for calling the additional services of the node at
// address. It uses this node's network and TLS configuration, and also reaches a node
// outside the cluster. Dial does not block: the first call establishes the connection,
// and fails if it cannot. The caller must close the connection; [Remote.Stop] does not.
func (r *Remote) Dial(address string) (*grpc.ClientConn, error) {
	conn, err := r.endpoint.Dial(address)
	if err != nil {
		return nil, fmt.Errorf("remote: dial %s: %w", address, err)
	}
	return conn, nil
}

// verify returns an error unless the caller of a [Service] handler presented a member
// certificate for the host in address. ctx is the handler's context. Without TLS, every
// caller passes.
//
// A member certificate is one that this node would accept when dialing that host, so a
// certificate that is valid only for client authentication fails. The exception is a node
// that itself uses separate client and server certificates or sets InsecureSkipVerify.
// Such a node checks only the name, and [New] logs a warning.
func (r *Remote) verify(ctx context.Context, address string) error {
	host, _, err := net.SplitHostPort(address)
	if err == nil {
		err = r.endpoint.Verify(ctx, host)
	}
	if err != nil {
		return fmt.Errorf("remote: cannot verify that the caller is the node at %q: %w", address, err)
	}
	return nil
}
