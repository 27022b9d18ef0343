package gateway

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/reflection"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// healthPollInterval is how often Watch polls the node's readiness.
const healthPollInterval = time.Second

// RegisterHealth adds the standard gRPC health service to server, for use by Kubernetes
// probes and load balancers. The server and each of its services report SERVING while
// [cluster.Cluster.Ready] returns nil.
func RegisterHealth(server reflection.GRPCServer, node *cluster.Cluster) {
	grpc_health_v1.RegisterHealthServer(server, &health{server: server, node: node})
}

type health struct {
	grpc_health_v1.UnimplementedHealthServer

	server reflection.ServiceInfoProvider
	node   *cluster.Cluster
}

func (h *health) response() *grpc_health_v1.HealthCheckResponse {
	if h.node.Ready() != nil {
		return &grpc_health_v1.HealthCheckResponse{Status: grpc_health_v1.HealthCheckResponse_NOT_SERVING}
	}
	return &grpc_health_v1.HealthCheckResponse{Status: grpc_health_v1.HealthCheckResponse_SERVING}
}

// has reports whether the server has the named service. The empty name refers to the
// server itself.
func (h *health) has(service string) bool {
	_, ok := h.server.GetServiceInfo()[service]
	return ok || service == ""
}

func (h *health) Check(_ context.Context, r *grpc_health_v1.HealthCheckRequest) (*grpc_health_v1.HealthCheckResponse, error) {
	if !h.has(r.GetService()) {
		return nil, status.Errorf(codes.NotFound, "gateway: unknown service %q; use an empty name to check the whole server",
			r.GetService())
	}
	return h.response(), nil
}

func (h *health) List(context.Context, *grpc_health_v1.HealthListRequest) (*grpc_health_v1.HealthListResponse, error) {
	all := map[string]*grpc_health_v1.HealthCheckResponse{"": h.response()}
	for service := range h.server.GetServiceInfo() {
		all[service] = all[""]
	}
	return &grpc_health_v1.HealthListResponse{Statuses: all}, nil
}

func (h *health) Watch(
	r *grpc_health_v1.HealthCheckRequest, stream grpc.ServerStreamingServer[grpc_health_v1.HealthCheckResponse],
) error {
	if !h.has(r.GetService()) { // it cannot appear later, because services are registered before Serve
		unknown := &grpc_health_v1.HealthCheckResponse{Status: grpc_health_v1.HealthCheckResponse_SERVICE_UNKNOWN}
		if err := stream.Send(unknown); err != nil {
			return err
		}
		<-stream.Context().Done()
		return status.FromContextError(stream.Context().Err()).Err()
	}
	ticker := time.NewTicker(healthPollInterval)
	defer ticker.Stop()
	for last := grpc_health_v1.HealthCheckResponse_UNKNOWN; ; {
		if now := h.response(); now.GetStatus() != last {
			if err := stream.Send(now); err != nil {
				return err
			}
			last = now.GetStatus()
		}
		select {
		case <-ticker.C:
		case <-stream.Context().Done():
			return status.FromContextError(stream.Context().Err()).Err()
		}
	}
}
