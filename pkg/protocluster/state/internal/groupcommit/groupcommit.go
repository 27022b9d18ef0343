package groupcommit

import (
	"context"
	"fmt"
	"hash/maphash"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// ErrClosed is returned by calls made after Close.
var ErrClosed = fmt.Errorf("%w: the store is closed", actor.ErrNotDelivered)

// A Group runs calls in batches. A store has one for each kind of operation, such as loading or saving. The store's method calls Do for
// one identity, and the group calls Run with the calls of many.
//
// K is the key of a call, such as its identity. In and Out are its argument and its result. Set the exported fields before first use.
// The methods are safe for concurrent use.
type Group[K comparable, In, Out any] struct {
	Settings

	// Run executes a batch and sets the result of each call. The keys in a batch are
	// distinct. If Run returns an error, every call fails with it.
	Run func(ctx context.Context, batch []*Call[K, In, Out]) error
	// Size returns the number of bytes that a call writes. A batch ends once it has maxBytes. It may be nil.
	Size func(In) int
	// ExtraTime returns how much a call adds to the timeout of its batch. It may be nil.
	ExtraTime func(In) time.Duration

	once    sync.Once
	seed    maphash.Seed
	batcher batcher // does the work, without the type parameters
}

// A Call is one call in a batch. Run reads Key and In, and sets Out, or Err if only this call has failed.
type Call[K comparable, In, Out any] struct {
	untypedCall // has Err

	Key K
	In  In
	Out Out
}

// Do queues a call and waits for its result. If ctx is done before the call has started,
// the call is dropped and the error wraps [actor.ErrNotDelivered]. If ctx is done later, the outcome is unknown.
func (g *Group[K, In, Out]) Do(ctx context.Context, key K, in In) (out Out, err error) {
	g.once.Do(g.setUp)
	c := g.newCall(key, in)

	answered, err := g.batcher.do(ctx, &c.untypedCall)
	if answered {
		return c.Out, err
	}
	if c.withdrawn {
		var none In
		c.In = none // frees its memory, because c stays in the queue until the next batch
	}
	return out, err // a batch may still be writing to c.Out
}

func (g *Group[K, In, Out]) newCall(key K, in In) *Call[K, In, Out] {
	c := &Call[K, In, Out]{Key: key, In: in}
	c.typed = c
	c.key = keyHash(maphash.Comparable(g.seed, key))
	if g.Size != nil {
		c.size = g.Size(in)
	}
	if g.ExtraTime != nil {
		c.extraTime = g.ExtraTime(in)
	}
	return c
}

func (g *Group[K, In, Out]) setUp() {
	g.seed = maphash.MakeSeed()
	g.batcher.Settings = &g.Settings
	g.batcher.execute = g.execute
}

// execute passes the calls of a batch to Run, without the results of an earlier attempt.
func (g *Group[K, In, Out]) execute(ctx context.Context, calls []*untypedCall) error {
	var noResult Out
	batch := make([]*Call[K, In, Out], len(calls))
	for i, c := range calls {
		batch[i] = c.typed.(*Call[K, In, Out])
		batch[i].Out = noResult
		batch[i].Err = nil
	}
	return g.Run(ctx, batch)
}

// Close rejects new calls and waits for the queued ones to finish.
func (g *Group[K, In, Out]) Close() { g.batcher.close() }
