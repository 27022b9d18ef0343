package boxoffice

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// audience holds the streams of a show's watchers. It is not saved, because a stream ends
// with the activation and its reader reconnects.
type audience struct {
	streams []*grain.Stream[*theater.SeatMap]
	pending bool // a call of Publish is on its way
}

// Watch sends the seat map, and sends it again whenever it has changed.
func (s *show) Watch(ctx grain.Context, _ *emptypb.Empty, stream *grain.Stream[*theater.SeatMap]) error {
	s.audience.streams = append(s.audience.streams, stream)
	s.audience.notify(ctx)
	return nil
}

// notify schedules an update. All the changes of the next 100 ms share it, so a rush costs each
// watcher at most ten messages per second.
func (a *audience) notify(ctx grain.Context) {
	if len(a.streams) > 0 && !a.pending {
		a.pending = true
		ctx.System().Scheduler().SendOnce(100*time.Millisecond, ctx.Self(), &theater.Tick{}) // calls Publish
	}
}

// Publish sends the seat map to every watcher, and drops the streams that have ended.
func (s *show) Publish(ctx grain.Context, _ *theater.Tick) (*emptypb.Empty, error) {
	a, seats := &s.audience, state.Of[house](ctx).seatMap()
	a.pending = false
	a.streams = slices.DeleteFunc(a.streams, func(s *grain.Stream[*theater.SeatMap]) bool { return s.Send(seats) != nil })
	return &emptypb.Empty{}, nil
}
