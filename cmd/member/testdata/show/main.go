// Show is the service of the tests in viewers_integration_test.go. Each booking sends the watchers an update of 20 kB.
// It must also build with the latest release.
package main

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

type watcher = *grain.Stream[*theater.SeatMap]

// A show's state is the seat of its last booking.
type show struct {
	theater.ShowGrain

	watchers []watcher
}

func update(ctx grain.Context) *theater.SeatMap {
	return &theater.SeatMap{Taken: []*theater.Seat{{Number: *state.Of[int32](ctx), Customer: strings.Repeat("x", 20_000)}}}
}

func (s *show) Watch(ctx grain.Context, _ *emptypb.Empty, w watcher) error {
	s.watchers = append(s.watchers, w)
	return w.Send(update(ctx))
}

func (s *show) Book(ctx grain.Context, order *theater.Order) (*theater.Seat, error) {
	*state.Of[int32](ctx) = order.GetSeat()
	seats := update(ctx)
	s.watchers = slices.DeleteFunc(s.watchers, func(w watcher) bool { return w.Send(seats) != nil })
	return nil, nil
}

func main() {
	service.Main("show", func(store state.Store) []cluster.Kind {
		return []cluster.Kind{theater.NewShowKind(func() theater.ShowGrain { return new(show) },
			state.Durable(store, state.Type[int32]{}))}
	})
}
