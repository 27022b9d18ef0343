// Package service is the exercise Service: exposing a virtual actor as a gRPC service.
package service

import (
	"context"
	"sync"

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
	return NewShowKind(func() ShowGrain { return &show{} }, cluster.WithMaxActive(1000)), nil
}

// show has a lock, which is unnecessary because calls are handled one at a time.
type show struct {
	mu   sync.Mutex
	sold int32
}

func (s *show) seats() *Seats { return &Seats{Free: House - s.sold} }

func (s *show) Book(_ grain.Context, r *BookRequest) (*Seats, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.Seats <= 0 {
		return nil, status.New(codes.InvalidArgument, "book at least one seat").Err()
	}
	if r.Seats > House-s.sold {
		return nil, status.New(codes.FailedPrecondition, "sold out").Err()
	}
	s.sold += r.Seats
	return s.seats(), nil
}

func (s *show) Free(grain.Context, *FreeRequest) (*Seats, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.seats(), nil
}

// Book merges the show's identity with the caller's metadata by hand.
func Book(ctx context.Context, conn grpc.ClientConnInterface, show string, seats int32) (int32, error) {
	given, _ := metadata.FromOutgoingContext(ctx)
	ctx = metadata.NewOutgoingContext(ctx, metadata.Join(given, metadata.Pairs("Grain-Identity", show)))
	reply, err := NewShowClient(conn).Book(ctx, &BookRequest{Seats: seats}, grpc.WaitForReady(true))
	if err != nil {
		return 0, err
	}
	return reply.GetFree(), nil
}
