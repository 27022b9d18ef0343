package shop

import (
	"slices"

	"github.com/protocluster/workshop/benchmarks/internal/path/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// A room has no stored state, like its baseline.
type room struct {
	lines   int32
	viewers []*grain.Stream[*shoppb.Line]
}

func roomKind(state.Store) cluster.Kind {
	return shoppb.NewRoomKind(func() shoppb.RoomGrain { return new(room) })
}

func (r *room) Say(_ grain.Context, request *shoppb.Line) (*shoppb.Line, error) {
	r.lines++
	line := &shoppb.Line{Number: r.lines, Text: request.GetText()}
	r.viewers = slices.DeleteFunc(r.viewers, func(s *grain.Stream[*shoppb.Line]) bool { return s.Send(line) != nil })
	return line, nil
}

func (r *room) Watch(_ grain.Context, _ *shoppb.WatchRequest, stream *grain.Stream[*shoppb.Line]) error {
	r.viewers = append(r.viewers, stream)
	return stream.Send(&shoppb.Line{Number: r.lines})
}
