package boxoffice

import (
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
)

// Watch sends the seat map, and sends it again whenever it has changed.
func (s *show) Watch(ctx grain.Context, _ *emptypb.Empty, stream *grain.Stream[*theater.SeatMap]) error {
	// Replace this in the Live stage. It sends only one seat map.
	seats, err := s.Seats(ctx, nil)
	if err == nil {
		err = stream.Send(seats)
	}
	stream.Close(err)
	return nil
}
