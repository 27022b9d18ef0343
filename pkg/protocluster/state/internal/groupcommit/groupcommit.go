// Package groupcommit implements group commit. Calls that arrive while a batch is in flight
// form the next batch, so one transaction serves many callers.
//
// group.go has the generic types. batcher.go queues the calls, and sizes and runs the batches. Two optional features have files of their
// own. gather.go lets a small batch wait for more calls. isolate.go finds the calls that are slow by themselves: when all regular batches
// are stuck, it runs an extra, hedged batch, and if that overtakes them, their keys become suspects and run apart from the others.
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

// A Group runs calls in batches. Set its exported fields before first use. Its methods
// are safe for concurrent use. It runs a goroutine for each batch that may be in flight, and they
// exit when the queue is empty.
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
	batcher batcher
}

// Settings are the fields of a [Group] that don't depend on its types.
type Settings struct {
	// ShouldBisect reports whether a batch's error could have been caused by a single call. If
	// so, each half of the batch is retried on its own. If Split is nil, nothing is retried.
	ShouldBisect func(error) bool
	// MaxBatch is the maximum number of calls in a batch.
	MaxBatch int
	// Parallel is the maximum number of batches in flight, not counting the hedged one of Isolates.
	Parallel int
	// MinOverlapDelay is how long a batch must have been in flight before another may start. Fewer batches cost less, but a stuck
	// batch must not block later calls. If the store is distant, a second batch starts immediately.
	MinOverlapDelay time.Duration
	// Timeout is the timeout for one batch.
	Timeout time.Duration
	// Gap is the shortest pause between back-to-back batches. It gives other processes a chance to
	// acquire the resource that the batches use. Zero means that there is no pause; see also gapDivisor.
	Gap time.Duration
	// Linger is how long a call that finds the group idle waits for others. It suits calls that come in bursts, and are in no hurry.
	Linger time.Duration
	// WaitsForMore lets more calls join a small batch before it starts; see gather.go.
	WaitsForMore bool
	// IsolatesSlowKeys keeps slow calls from holding up the others; see isolate.go. It may run a call again, which must do no harm.
	// Parallel must be at least 2.
	IsolatesSlowKeys bool
}

// A Call holds the input and result of one call in a batch.
type Call[K comparable, In, Out any] struct {
	call

	Key K
	In  In
	Out Out
}

// Do queues a call and waits for its result. If ctx is done before the call has started,
// the call is dropped and the error wraps [actor.ErrNotDelivered].
func (g *Group[K, In, Out]) Do(ctx context.Context, key K, in In) (out Out, err error) {
	g.once.Do(g.setUp)
	c := &Call[K, In, Out]{Key: key, In: in}
	c.call = call{outer: c, key: keyHash(maphash.Comparable(g.seed, key))}
	if g.Size != nil {
		c.size = g.Size(in)
	}
	if g.ExtraTime != nil {
		c.extraTime = g.ExtraTime(in)
	}

	answered, err := g.batcher.do(ctx, &c.call)
	switch {
	case answered:
		out = c.Out
	case c.withdrawn:
		c.In = *new(In) // the call stays in the queue until the next batch
	}
	return out, err
}

func (g *Group[K, In, Out]) setUp() {
	g.seed = maphash.MakeSeed()
	g.batcher.Settings = &g.Settings
	g.batcher.execute = g.execute
}

// execute passes the calls of a batch to Run, without the results of an earlier attempt.
func (g *Group[K, In, Out]) execute(ctx context.Context, calls []*call) error {
	batch := make([]*Call[K, In, Out], len(calls))
	for i, c := range calls {
		batch[i] = c.outer.(*Call[K, In, Out])
		batch[i].Out = *new(Out)
		batch[i].Err = nil
	}
	return g.Run(ctx, batch)
}

// Close rejects new calls and waits for the queued ones to finish.
func (g *Group[K, In, Out]) Close() { g.batcher.close() }
