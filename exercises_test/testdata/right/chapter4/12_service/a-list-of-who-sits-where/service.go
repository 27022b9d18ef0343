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

// House is the number of seats in each show.
const House = 100

// Kind returns the service theater.Show as a kind.
func Kind() (cluster.Kind, error) { return NewShowKind(begin), nil }

func begin() ShowGrain { return new(show) }

// show records a booking number for each seat. Zero means that the seat is free.
type show struct {
	seats    []int
	bookings int
}

// OnStart allocates the seats.
func (s *show) OnStart(grain.Context) error {
	s.seats = make([]int, House)
	return nil
}

// free returns the numbers of the free seats.
func (s *show) free() (numbers []int) {
	for number, booking := range s.seats {
		if booking == 0 {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

func (s *show) Book(_ grain.Context, r *BookRequest) (*Seats, error) {
	if r.GetSeats() < 1 {
		return nil, status.Error(codes.InvalidArgument, "book at least one seat")
	}
	free := s.free()
	if int(r.GetSeats()) > len(free) {
		return nil, status.Error(codes.FailedPrecondition, "not enough free seats")
	}
	s.bookings++
	for _, number := range free[:r.GetSeats()] {
		s.seats[number] = s.bookings
	}
	return s.Free(grain.Context{}, nil)
}

func (s *show) Free(grain.Context, *FreeRequest) (*Seats, error) {
	return &Seats{Free: int32(len(s.free()))}, nil
}

// Book invokes the method by name, without the generated client.
func Book(ctx context.Context, conn grpc.ClientConnInterface, show string, seats int32) (int32, error) {
	reply := new(Seats)
	err := conn.Invoke(metadata.AppendToOutgoingContext(ctx, "grain-identity", show), "/theater.Show/Book", &BookRequest{Seats: seats}, reply)
	return reply.Free, err
}
