package boxoffice

import (
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
)

// show implements [theater.ShowGrain].
type show struct {
	env theater.Env
	// Add your fields here.
}

// Book holds a free seat for the customer.
func (s *show) Book(ctx grain.Context, order *theater.Order) (*theater.Seat, error) {
	// Replace this in the Start stage.
	return nil, status.Error(codes.Unimplemented, "Book is not implemented yet")
}

// Buy pays for a seat that the customer holds.
func (s *show) Buy(ctx grain.Context, order *theater.Order) (*theater.Seat, error) {
	// Replace this in the Start stage.
	return nil, status.Error(codes.Unimplemented, "Buy is not implemented yet")
}

// Seats returns the seats that are not free.
func (s *show) Seats(ctx grain.Context, _ *emptypb.Empty) (*theater.SeatMap, error) {
	// Replace this in the Start stage.
	return nil, status.Error(codes.Unimplemented, "Seats is not implemented yet")
}
