package groupcommit

import (
	"context"
	"fmt"
	"hash/maphash"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// A Group combines concurrent calls to a store into batches, so that they share one transaction. A store has a Group for each of its
// operations that it batches, such as loading or saving.
//
// Suppose that 100 activations save at about the same time. The store's Save method calls Do for each of them, and each call blocks. The
// group passes the first call to Run, which writes it to the database. The other 99 arrive meanwhile, so the group passes them to Run
// together. Each Do returns when Run has finished its batch.
//
// In is the argument of a call, and Out is its result. K is its key, such as the identity that it saves. Two calls with the same key are
// never in the same batch.
//
// Set the exported fields before first use. The methods are safe for concurrent use.
type Group[K comparable, In, Out any] struct {
	Settings // the size, timeout and timing of batches

	// Run executes a batch, and sets the result of each call in it. If Run returns an error, that is the error of every call.
	Run func(ctx context.Context, batch []*Call[K, In, Out]) error
	// Size returns the number of bytes that a call writes, so that the group can limit the bytes in a batch. It may be nil.
	Size func(In) int
	// ExtraTime returns how much an unusually long call adds to the timeout of its batch. It may be nil.
	ExtraTime func(In) time.Duration

	// The batcher queues the calls, and decides when to run which of them. It has no type parameters, so that it is compiled only once.
	// A Group merely converts between its own typed calls and the batcher's untyped ones.
	batcher batcher
	seed    maphash.Seed // for hashing the keys
	once    sync.Once    // runs setUp
}

// A Call is one call in a batch. Run reads Key and In, and sets Out. If only this call has failed, Run sets Err instead.
type Call[K comparable, In, Out any] struct {
	untypedCall // the part that the batcher sees, which includes the field Err

	Key K
	In  In
	Out Out
}

// Do queues a call, and waits until a batch has run it. If ctx is done first, Do returns an error at once:
//
//   - If the call was still in the queue, it never runs, and the error matches [actor.ErrNotDelivered].
//   - If its batch had started, the call may still take effect, and the error doesn't match that.
func (g *Group[K, In, Out]) Do(ctx context.Context, key K, in In) (Out, error) {
	g.once.Do(g.setUp)
	call := g.newCall(key, in)

	finished, err := g.batcher.do(ctx, &call.untypedCall)
	if finished {
		return call.Out, err
	}

	// A call that was withdrawn before it ran stays in the queue until the next batch skips it. Its argument may be large, so drop that.
	if call.withdrawn {
		var noArgument In
		call.In = noArgument
	}

	// Run may still be writing to call.Out, so that must not be read.
	var noResult Out
	return noResult, err
}

// Close makes further calls fail with [ErrClosed], and waits for the queued ones to finish.
func (g *Group[K, In, Out]) Close() { g.batcher.close() }

// ErrClosed is the error of a call that is made after Close.
var ErrClosed = fmt.Errorf("%w: the store is closed", actor.ErrNotDelivered)

// setUp connects the batcher to g. The first call of Do runs it, so a Group needs no constructor.
func (g *Group[K, In, Out]) setUp() {
	g.seed = maphash.MakeSeed()
	g.batcher.Settings = &g.Settings
	g.batcher.execute = g.execute
}

// newCall returns a call whose untyped part has all that the batcher needs to know about it.
func (g *Group[K, In, Out]) newCall(key K, in In) *Call[K, In, Out] {
	call := &Call[K, In, Out]{Key: key, In: in}
	call.typed = call // lets execute get from the untyped part back to the whole call

	// The batcher can't hold a K, so it compares hashes. If two keys have the same hash, their calls merely run in different batches.
	call.keyHash = keyHash(maphash.Comparable(g.seed, key))

	if g.Size != nil {
		call.size = g.Size(in)
	}
	if g.ExtraTime != nil {
		call.extraTime = g.ExtraTime(in)
	}
	return call
}

// execute passes a batch from the batcher to Run. The batcher may run a call again, as when it retries each half of a batch that has
// failed, so execute first clears any earlier result.
func (g *Group[K, In, Out]) execute(ctx context.Context, untyped []*untypedCall) error {
	var noResult Out
	batch := make([]*Call[K, In, Out], len(untyped))
	for i, u := range untyped {
		call := u.typed.(*Call[K, In, Out])
		call.Out = noResult
		call.Err = nil
		batch[i] = call
	}
	return g.Run(ctx, batch)
}
