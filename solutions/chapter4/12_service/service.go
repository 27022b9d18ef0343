// Package service is the exercise Service: exposing a virtual actor as a gRPC service.
package service

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
)

// Generate the Go code for show.proto. "go tool workshop test" and "watch" do this too.
//go:generate go tool workshop generate 4.12

// House is the number of seats in each show.
const House = 100

// Kind returns the kind that members register to host the service theater.Show. Each show
// starts with [House] free seats.
func Kind() (cluster.Kind, error) {
	return NewShowKind(func() ShowGrain { return &show{free: House} }), nil
}

// show implements ShowGrain.
type show struct{ free int32 }

func (s *show) Book(ctx grain.Context, r *BookRequest) (*Seats, error) {
	switch seats := r.GetSeats(); {
	case seats <= 0:
		return nil, status.Errorf(codes.InvalidArgument, "cannot book %d seats; book at least one", seats)
	case seats > s.free:
		return nil, status.Errorf(codes.FailedPrecondition, "%s has only %d free seats, not %d", ctx.Identity(), s.free, seats)
	}
	s.free -= r.GetSeats()
	return &Seats{Free: s.free}, nil
}

func (s *show) Free(grain.Context, *FreeRequest) (*Seats, error) { return &Seats{Free: s.free}, nil }

// Book books seats for a show and returns the number of seats still free. It is for
// programs outside the cluster, which have only the .proto file and conn, a connection to
// a gateway. An error carries the status code that the show returned.
func Book(ctx context.Context, conn grpc.ClientConnInterface, show string, seats int32) (free int32, err error) {
	ctx = metadata.AppendToOutgoingContext(ctx, "grain-identity", show)
	reply, err := NewShowClient(conn).Book(ctx, &BookRequest{Seats: seats})
	return reply.GetFree(), err
}
