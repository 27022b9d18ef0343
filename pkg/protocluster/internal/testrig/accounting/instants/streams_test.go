package instants_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// A reader that resumes as the streams guide recommends gets every saved change once and in order, and no other.
func TestStreams(t *testing.T) {
	play(t, []sort{durable, batched}, func(s *scene) workload { return &streams{scene: s} })
}

// maxReaders limits the readers of a scene. A grain with a reader is not evicted, so only the first identities get one.
const maxReaders, followed = 6, 3

type streams struct {
	callLog
	readers []*reader
}

type reader struct {
	id       cluster.Identity
	received []int64
}

// A feed is a grain that pushes the numbers in its ledger to its readers.
type feed struct {
	typed
	*streams

	watchers []*grain.Stream[*number]
}

func (w *streams) kinds() []cluster.Kind {
	return []cluster.Kind{typedKind(w.scene, func() *feed { return &feed{streams: w} }, grain.Handlers[*feed]{
		"Add":   grain.Unary((*feed).add),
		"Watch": grain.Streaming((*feed).watch),
	}, cluster.WithMaxActive(followed))} // a lower limit would reject streams
}

func (g *feed) add(ctx grain.Context, n *number) (*number, error) {
	c := g.ran(n)
	record(ctx, n.GetValue())
	g.watchers = slices.DeleteFunc(g.watchers, func(s *grain.Stream[*number]) bool { return s.Send(n) != nil })
	if c.then == "fail" {
		return nil, errors.New("the change is discarded")
	}
	return n, nil
}

func (g *feed) watch(ctx grain.Context, skip *number, stream *grain.Stream[*number]) error {
	for _, n := range state.Of[Ledger](ctx).Numbers[skip.GetValue():] {
		if err := stream.Send(wrapperspb.Int64(n)); err != nil {
			return err
		}
	}
	g.watchers = append(g.watchers, stream)
	return nil
}

func (w *streams) burst(t *testing.T, from *cluster.Cluster, random *rand.Rand) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	id := w.anyID(random)
	client := grain.NewClient(from, id.Kind, id.Identity)

	c := &call{id: id}
	if random.IntN(8) == 0 {
		c.then = "fail"
	}
	_, err := grain.Call[*number](ctx, client, grain.Method{Name: "Add"}, w.add(c))
	w.returned(c, from, err)

	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.readers) < maxReaders && (len(w.readers) == 0 || random.IntN(8) == 0) {
		r := &reader{id: w.id(random.IntN(followed))}
		w.readers = append(w.readers, r)
		w.background(func(ctx context.Context) { w.read(ctx, t, r) })
	}
}

// read follows the ledger of r's identity until ctx is done.
func (w *streams) read(ctx context.Context, t *testing.T, r *reader) {
	client := grain.NewClient(w.survivor(), r.id.Kind, r.id.Identity)
	for count := int64(0); ctx.Err() == nil; {
		for n, err := range grain.Read[*number](ctx, client, grain.Method{Name: "Watch"}, wrapperspb.Int64(count)) {
			_, interrupted := errors.AsType[*grain.InterruptedError](err)
			unanswered := errors.Is(err, actor.ErrNotDelivered) || errors.Is(err, actor.ErrUnknownOutcome)
			switch {
			case err == nil:
				w.locked(func() { r.received = append(r.received, n.GetValue()) })
				count++
			case ctx.Err() == nil && !interrupted && !unanswered:
				t.Errorf("the stream of %v failed: %v", r.id, err)
				return
			}
		}
	}
}

func (w *streams) check(t *testing.T) {
	w.checkOutcomes(t)
	for _, r := range w.readers {
		saved := w.ledger(t, r.id)
		w.locked(func() { assert.Equal(t, saved, r.received, "the stream of %v", r.id) })
	}
}
