// Package service is the exercise Service: exposing a virtual actor as a gRPC service.
package service

import (
	"context"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
)

// House is the number of seats in each show.
const House = 100

// Kind returns the service theater.Show as a kind.
func Kind() (cluster.Kind, error) {
	return NewShowKind(func() ShowGrain {
		s := make(show, 1)
		s <- House
		return s
	}), nil
}

// show holds the number of free seats.
type show chan int32

func (s show) Book(_ grain.Context, r *BookRequest) (*Seats, error) {
	free := <-s
	left := free - r.GetSeats()
	switch {
	case left >= free:
		s <- free
		return nil, status.Error(codes.InvalidArgument, "invalid number of seats")
	case left < 0:
		s <- free
		return nil, fmt.Errorf("booking: %w", status.Errorf(codes.FailedPrecondition, "only %d seats are free", free))
	}
	s <- left
	return &Seats{Free: left}, nil
}

func (s show) Free(grain.Context, *FreeRequest) (*Seats, error) {
	free := <-s
	s <- free
	return &Seats{Free: free}, nil
}

// Book identifies the show with binary metadata, and wraps its errors.
func Book(ctx context.Context, conn grpc.ClientConnInterface, show string, seats int32) (int32, error) {
	reply, err := NewShowClient(conn).Book(metadata.AppendToOutgoingContext(ctx, "grain-identity-bin", show), &BookRequest{Seats: seats})
	if err != nil {
		return 0, fmt.Errorf("booking %d seats of %s: %w", seats, show, err)
	}
	return reply.Free, nil
}
