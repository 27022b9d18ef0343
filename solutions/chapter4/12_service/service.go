// Package service is exercise 4.12: exposing a virtual actor as a gRPC service.
package service

import (
	"context"

	"google.golang.org/grpc"
	//workshop:solution
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	//workshop:end

	//workshop:stub "github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	//workshop:solution
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	//workshop:end
)

// Generate the Go code for show.proto. "go tool workshop test" and "watch" do this too.
//go:generate go tool workshop generate 4.12

// House is the number of seats in each show.
const House = 100

// Kind returns the kind that members register to host the service theater.Show. Each show
// starts with [House] free seats.
func Kind() (cluster.Kind, error) {
	//workshop:solution
	return NewShowKind(func() ShowGrain { return &show{free: House} }), nil
	//workshop:end
	//workshop:stub return cluster.Kind{}, todo.Error("4.12")
}

//workshop:solution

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

//workshop:end

// Book books seats for a show and returns the number of seats still free. It is for
// programs outside the cluster, which have only the .proto file and conn, a connection to
// a gateway. An error carries the status code that the show returned.
func Book(ctx context.Context, conn grpc.ClientConnInterface, show string, seats int32) (free int32, err error) {
	//workshop:solution
	ctx = metadata.AppendToOutgoingContext(ctx, "grain-identity", show)
	reply, err := NewShowClient(conn).Book(ctx, &BookRequest{Seats: seats})
	return reply.GetFree(), err
	//workshop:end
	//workshop:stub return 0, todo.Error("4.12")
}
