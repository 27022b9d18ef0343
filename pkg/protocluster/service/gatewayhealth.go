package service

import (
	"context"

	"google.golang.org/grpc"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
)

// gatewayHealth is the gateway's health service, modified to report NOT_SERVING once unready is
// done. The node itself stays ready during the shutdown delay.
type gatewayHealth struct {
	healthpb.HealthServer

	unready context.Context //nolint:containedctx // it signals the shutdown, and bounds no call
}

// healthRegistrar is a server that wraps the health service in a gatewayHealth as it is
// registered.
type healthRegistrar struct {
	*grpc.Server

	unready context.Context //nolint:containedctx // see gatewayHealth
}

func (r healthRegistrar) RegisterService(desc *grpc.ServiceDesc, service any) {
	if health, ok := service.(healthpb.HealthServer); ok {
		service = gatewayHealth{health, r.unready}
	}
	r.Server.RegisterService(desc, service)
}

func (h gatewayHealth) adjust(r *healthpb.HealthCheckResponse) *healthpb.HealthCheckResponse {
	if h.unready.Err() != nil && r.GetStatus() == healthpb.HealthCheckResponse_SERVING {
		return &healthpb.HealthCheckResponse{Status: healthpb.HealthCheckResponse_NOT_SERVING}
	}
	return r
}

func (h gatewayHealth) Check(ctx context.Context, r *healthpb.HealthCheckRequest) (*healthpb.HealthCheckResponse, error) {
	response, err := h.HealthServer.Check(ctx, r)
	return h.adjust(response), err
}

func (h gatewayHealth) List(ctx context.Context, r *healthpb.HealthListRequest) (*healthpb.HealthListResponse, error) {
	list, err := h.HealthServer.List(ctx, r)
	for service, response := range list.GetStatuses() {
		list.Statuses[service] = h.adjust(response)
	}
	return list, err
}

// Watch restarts the underlying watch when unready is done, which sends the status again.
func (h gatewayHealth) Watch(r *healthpb.HealthCheckRequest, stream healthpb.Health_WatchServer) error {
	if h.unready.Err() == nil {
		ctx, cancel := context.WithCancel(stream.Context())
		defer cancel()
		defer context.AfterFunc(h.unready, cancel)()
		if err := h.HealthServer.Watch(r, healthStream{contextStream{stream, ctx}, h}); h.unready.Err() == nil {
			return err
		}
	}
	return h.HealthServer.Watch(r, healthStream{stream, h})
}

// healthStream adjusts each status that it sends.
type healthStream struct {
	grpc.ServerStream

	health gatewayHealth
}

func (s healthStream) Send(r *healthpb.HealthCheckResponse) error {
	return s.SendMsg(s.health.adjust(r))
}
