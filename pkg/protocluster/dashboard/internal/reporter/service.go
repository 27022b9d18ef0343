package reporter

import (
	"context"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// service adapts a Reporter to gRPC.
type service struct {
	dashboardpb.UnimplementedReporterServer

	r *Reporter
}

// Service returns the gRPC methods through which other nodes query r. It leaves Ask unimplemented.
func (r *Reporter) Service() dashboardpb.ReporterServer { return service{r: r} }

// Report implements dashboardpb.ReporterServer.
func (s service) Report(ctx context.Context, request *dashboardpb.ReportRequest) (*dashboardpb.ReportReply, error) {
	if err := s.r.Authenticate(ctx); err != nil {
		return nil, err
	}
	return s.r.Report(s.r.node.Load(), request), nil
}

// Find implements dashboardpb.ReporterServer.
func (s service) Find(ctx context.Context, request *dashboardpb.FindRequest) (*dashboardpb.FindReply, error) {
	if err := s.r.Authenticate(ctx); err != nil {
		return nil, err
	}
	return s.r.Find(request), nil
}

// Heirs implements dashboardpb.ReporterServer.
func (s service) Heirs(ctx context.Context, _ *dashboardpb.HeirsRequest) (*dashboardpb.HeirsReply, error) {
	if err := s.r.Authenticate(ctx); err != nil {
		return nil, err
	}
	destinations, ok := s.r.Destinations(ctx)
	if !ok {
		return nil, status.Error(codes.Unimplemented, "the member's identity lookup cannot predict placement")
	}
	return &dashboardpb.HeirsReply{Heirs: destinations, DrainTime: int64(s.r.DrainTime())}, nil
}

// Leave implements dashboardpb.ReporterServer.
func (s service) Leave(ctx context.Context, _ *dashboardpb.LeaveRequest) (*dashboardpb.LeaveReply, error) {
	if err := s.r.Authenticate(ctx); err != nil {
		return nil, err
	}
	if err := s.r.AuthorizeChange(ctx); err != nil {
		return nil, err
	}
	return new(dashboardpb.LeaveReply), s.r.Leave()
}

// Troubles implements dashboardpb.ReporterServer.
func (s service) Troubles(ctx context.Context, _ *dashboardpb.TroublesRequest) (*dashboardpb.TroublesReply, error) {
	if err := s.r.Authenticate(ctx); err != nil {
		return nil, err
	}
	return s.r.RecentWarnings(), nil
}

// Hottest implements dashboardpb.ReporterServer.
func (s service) Hottest(ctx context.Context, request *dashboardpb.HottestRequest) (*dashboardpb.HottestReply, error) {
	if err := s.r.Authenticate(ctx); err != nil {
		return nil, err
	}
	if err := s.r.AuthorizeNames(ctx); err != nil {
		return nil, err
	}
	return s.r.Hottest(ctx, RowLimit(request.GetLimit())), nil
}
