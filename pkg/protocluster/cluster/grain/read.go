package grain

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"reflect"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/grpcstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/grainpb"
)

// window is how many messages a reader asks for before it needs them.
const window = 16

// InterruptedError says that a stream ended though its grain has not ended it: the grain
// moved or ended, its member was lost, or the reader was too slow. What the grain sent
// after the last message is lost; to go on, call the method again from there.
type InterruptedError struct {
	ID       cluster.Identity
	Method   string
	Received int           // how many messages came
	Last     proto.Message // of these; nil: none came
	Err      error         // ErrMoved, ErrIdle, ErrLeaving, ErrBehind, or what became of the connection
}

func (e *InterruptedError) Error() string {
	return fmt.Sprintf("grain: %s of %s was interrupted after %d messages: %v; call it again from there", e.Method, e.ID, e.Received, e.Err)
}

// Unwrap returns why.
func (e *InterruptedError) Unwrap() error { return e.Err }

var errEndedItself = errors.New("grain: it has ended")

// Read calls a method that returns a stream when the loop over it begins, and ends the
// stream with the loop. Each message comes without an error. An error is the last: the
// grain's own as it is, an *InterruptedError if the stream can be gone on with, or else
// that of the call. Generated code calls it.
func Read[T proto.Message](ctx context.Context, c Client, m Method, request any, opts ...cluster.CallOption) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var none T
		r, err := c.read(ctx, m, request, opts)
		if err != nil {
			yield(none, grpcstatus.Attach(err))
			return
		}
		defer r.close()
		for {
			reply, err := r.next(ctx)
			if reply == nil && err == nil {
				return
			}
			message, ok := reply.(T)
			if err == nil && !ok {
				err = c.wrongReply(m, reply, reflect.TypeFor[T]())
			}
			if !yield(message, err) || err != nil {
				return
			}
			r.received++
			r.last = message
		}
	}
}

// reader reads one stream.
type reader struct {
	Client

	method   Method
	system   *actor.System
	here     *actor.PID // an actor that lives as long as the reader reads
	stream   *actor.PID
	asked    []*actor.Future // for the next messages, in order
	received int
	last     proto.Message
}

// read opens a stream.
func (c Client) read(ctx context.Context, m Method, request any, opts []cluster.CallOption) (*reader, error) {
	if c.node == nil {
		return nil, errNoCluster
	}
	system := c.node.System()
	here := system.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
	if here == nil {
		return nil, cluster.ErrClosed
	}
	opts = append([]cluster.CallOption{}, opts...)
	opts = append(opts, cluster.WithHeader(readerHeader, here.Address+" "+here.ID))
	reply, err := c.callWith(ctx, m, request, opts)
	stream, ok := reply.(*actor.PID)
	if err == nil && !ok {
		err = c.wrongReply(m, reply, reflect.TypeFor[*actor.PID]())
	}
	if err != nil {
		system.Stop(here)
		return nil, err
	}
	return &reader{Client: c, method: m, system: system, here: here, stream: stream}, nil
}

// next returns the next message; nil without an error after the last.
func (r *reader) next(ctx context.Context) (any, error) {
	for len(r.asked) < window {
		r.asked = append(r.asked, r.system.RequestFuture(r.stream, &grainpb.Next{}, 0))
	}
	f := r.asked[0]
	reply, err := f.Wait(ctx)
	switch {
	case !f.Completed():
		return nil, context.Cause(ctx)
	case err != nil:
		if own, ok := errors.AsType[*actor.ReplyError](err); ok {
			return nil, grpcstatus.Attach(own)
		}
		return nil, r.interrupted(err)
	}
	r.asked = r.asked[1:]
	end, ended := reply.(*grainpb.End)
	switch {
	case !ended:
		return reply, nil
	case end.GetWhy() == grainpb.End_COMPLETE:
		return nil, nil
	}
	why := reasons[end.GetWhy()]
	if why == nil {
		why = errEndedItself
	}
	return nil, r.interrupted(why)
}

func (r *reader) interrupted(why error) error {
	return &InterruptedError{ID: r.id, Method: r.method.Name, Received: r.received, Last: r.last, Err: why}
}

// close has the stream end, which then answers what it was still asked for.
func (r *reader) close() { r.system.Stop(r.here) }
