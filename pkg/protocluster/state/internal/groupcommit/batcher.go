package groupcommit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// A batch that takes more than twice slowBatch makes the next ones smaller, down to minBatch calls.
// Otherwise a slow store would finish every batch after its callers had given up. For the same reason,
// a batch grows only to the size that would take twice slowBatch at the pace of the last one.
const (
	slowBatch = 750 * time.Millisecond
	minBatch  = 16
)

// A store is distant unless a batch has taken less than lowLatency within the last lowLatencyMemory. Its batches spend their time waiting,
// so a second one costs little and saves its callers a round trip.
const lowLatency, lowLatencyMemory = 2 * time.Millisecond, 10 * time.Second

// A gap lasts at least as long as the batch before it, divided by gapDivisor. Slow batches leave few gaps, so a process
// that missed them on a busy machine would get no save through, and take the overload for an outage.
const gapDivisor = 50

// hedgePoll is how often the goroutine that waits to run a hedged batch looks whether it is still needed.
const hedgePoll = 20 * time.Millisecond

// maxBytes keeps the first batch of an overload short. A larger one would gain nothing.
const maxBytes = 1 << 20

// A batcher does the work of a [Group]. It is not generic, because every package that names a store compiles the methods of
// each of the store's groups again.
type batcher struct {
	*Settings

	execute func(ctx context.Context, batch []*untypedCall) error

	mu               sync.Mutex
	waiting          []*untypedCall
	reducedLimit     int             // maximum size of the next batch, if that is less than MaxBatch; otherwise 0
	pacedLimit       int             // how many calls would take twice slowBatch at the last pace; 0 if unknown
	fastest          time.Duration   // the shortest time that a successful batch has taken, which stands for the round trip
	runnerCount      int             // goroutines
	inFlight         []*runningBatch // oldest first
	lastLowLatencyAt time.Time       // when a batch last took less than lowLatency
	closed           bool
	runners          sync.WaitGroup

	congestion    congestion // guarded by mu, as is noYieldBefore
	noYieldBefore time.Time  // no batch yields before then

	isolated      map[keyHash]*isolationSet // the isolated keys; guarded by mu, as is nextCleanupAt
	nextCleanupAt time.Time                 // when to forget the isolation sets that have expired
}

// An untypedCall is the part of a [Call] that the batcher uses.
type untypedCall struct {
	Err error

	typed   any // the *Call that embeds it
	keyHash keyHash

	size      int           // see Group.Size
	extraTime time.Duration // see Group.ExtraTime

	done               chan struct{}
	started, withdrawn bool // guarded by batcher.mu; only the caller's goroutine sets withdrawn
}

// A keyHash stands for a key. If two keys have the same hash, their calls merely run in different batches.
type keyHash uint64

// do implements [Group.Do]. It reports whether a batch has answered c. Otherwise one may still be using it.
func (b *batcher) do(ctx context.Context, c *untypedCall) (answered bool, err error) {
	answered, err = b.doOnce(ctx, c)
	if !errors.Is(err, errInterrupted) {
		return answered, err
	}

	for errors.Is(err, errInterrupted) {
		answered, err = b.doOnce(ctx, c)
	}
	if err != nil {
		//nolint:errorlint // wrapping err could claim that nothing has changed
		err = errors.Join(fmt.Errorf("%w; next attempt: %v", errInterrupted, err), ctx.Err())
	}
	return answered, err
}

// doOnce is like do, but doesn't repeat a call that was interrupted.
func (b *batcher) doOnce(ctx context.Context, c *untypedCall) (answered bool, err error) {
	if ctx.Err() != nil {
		return false, errQueued(ctx)
	}

	c.done = make(chan struct{})
	if !b.add(ctx, c) {
		return false, ErrClosed
	}

	select {
	case <-c.done:
		return true, c.Err
	case <-ctx.Done():
	}

	if b.withdraw(c) {
		return false, errQueued(ctx)
	}
	return false, fmt.Errorf("no response from the store: %w", context.Cause(ctx))
}

// errQueued returns the error of a call that had not started when ctx was done.
func errQueued(ctx context.Context) error {
	return fmt.Errorf("%w: still queued for the store: %w", actor.ErrNotDelivered, context.Cause(ctx))
}

// add queues c, and starts a goroutine if another batch may be in flight. It returns false if b is closed.
func (b *batcher) add(ctx context.Context, c *untypedCall) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return false
	}
	c.started = false
	b.waiting = append(b.waiting, c)
	if b.runnerCount < b.maxInFlight() {
		b.runnerCount++
		b.runners.Go(func() { b.serve(context.WithoutCancel(ctx)) })
	}
	return true
}

// withdraw removes c from the queue. It returns false if c has already started.
func (b *batcher) withdraw(c *untypedCall) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !c.started {
		c.withdrawn = true // takeBatch drops it
	}
	return c.withdrawn
}

// serve runs batches until the queue is empty.
func (b *batcher) serve(ctx context.Context) {
	if b.Linger > 0 {
		background.Sleep(ctx, b.Linger)
	}

	var took time.Duration // by the previous batch
	for isFirst := true; ; isFirst = false {
		batch, f := b.startBatch(ctx)
		if len(batch) == 0 {
			return
		}
		if !isFirst && b.Gap > 0 {
			background.Sleep(ctx, max(b.Gap, took/gapDivisor))
		}
		began := time.Now()
		var err error
		if b.IsolatesSlowKeys {
			err = b.runInterruptibly(ctx, f)
		} else {
			err = b.run(ctx, batch)
		}
		took = time.Since(began)
		b.adaptBatchSize(len(batch), took, err)
		b.answerCalls(ctx, batch, err)
		b.removeInFlight(f)
	}
}

// startBatch waits until a batch may start, and returns it. Without a batch, the calling goroutine must exit.
func (b *batcher) startBatch(ctx context.Context) ([]*untypedCall, *runningBatch) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waitUntilBatchMayStart(ctx)
	if b.WaitsForMore {
		b.gather(ctx)
		b.waitUntilBatchMayStart(ctx) // another goroutine may have started a batch
	}

	var batch []*untypedCall
	var from *isolationSet
	isHedged := len(b.inFlight) >= b.Parallel
	switch {
	case isHedged && b.allOvertaken(): // the store is healthy, so run all the calls that are not isolated
		batch = b.takeBatch(nil)
	case isHedged: // the store may be overloaded, so try a single call
		batch, from = b.takeHedgedBatch()
	default:
		from = b.nextIsolationSet()
		batch = b.takeBatch(from)
	}
	if len(batch) == 0 {
		b.runnerCount--
		return nil, nil
	}
	f := &runningBatch{began: time.Now(), calls: batch}
	if from != nil {
		f.hasIsolatedKey = isHedged
		f.isSlowCall = from.slow
		f.timeLimit = from.timeLimit
	}
	b.inFlight = append(b.inFlight, f)
	return batch, f
}

// waitUntilBatchMayStart waits until a batch may start. It waits only while another goroutine has a batch in flight, and that one takes
// the queue when it has finished. The caller holds b.mu, which waitUntilBatchMayStart releases meanwhile.
func (b *batcher) waitUntilBatchMayStart(ctx context.Context) {
	for wait := b.timeUntilBatchMayStart(); wait > 0; wait = b.timeUntilBatchMayStart() {
		b.mu.Unlock()
		background.Sleep(ctx, wait)
		b.mu.Lock()
	}
}

// timeUntilBatchMayStart returns how much longer the queue must wait for the batches in flight. The caller holds b.mu.
func (b *batcher) timeUntilBatchMayStart() time.Duration {
	overlapsForLatency := len(b.inFlight) == 1 && time.Since(b.lastLowLatencyAt) > lowLatencyMemory
	if len(b.inFlight) == 0 || len(b.waiting) == 0 || overlapsForLatency {
		return 0
	}
	newestAge := time.Since(b.inFlight[len(b.inFlight)-1].began)
	if isHedged := len(b.inFlight) >= b.Parallel; isHedged && !b.allOvertaken() {
		return min(slowBatch-newestAge, hedgePoll)
	}
	return b.MinOverlapDelay - newestAge
}

// removeInFlight records the end of a batch.
func (b *batcher) removeInFlight(f *runningBatch) {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := slices.Index(b.inFlight, f)
	b.inFlight = slices.Delete(b.inFlight, i, i+1)
}

// answerCalls answers the calls of a batch that has ended with err. If one call may be at fault, it bisects
// the batch, and answers each half as soon as it has a result.
func (b *batcher) answerCalls(ctx context.Context, batch []*untypedCall, err error) {
	if err != nil && len(batch) > 1 && b.ShouldBisect != nil && b.ShouldBisect(err) {
		for half := range slices.Chunk(batch, (len(batch)+1)/2) {
			b.answerCalls(ctx, half, b.run(ctx, half))
		}
		return
	}
	for _, c := range batch {
		close(c.done)
	}
}

// adaptBatchSize sizes and paces the next batches after one of n calls took the given time and ended with err.
func (b *batcher) adaptBatchSize(n int, took time.Duration, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	switch {
	case took > 2*slowBatch && n > minBatch: // shrink to the size that would have taken slowBatch
		b.reducedLimit = max(minBatch, int(time.Duration(n)*slowBatch/took))
	case took < slowBatch && n == b.reducedLimit: // a full batch was quick, so recover
		b.reducedLimit *= 2
	}

	if b.reducedLimit >= b.MaxBatch {
		b.reducedLimit = 0
	}
	if err != nil {
		return
	}
	if took < lowLatency {
		b.lastLowLatencyAt = time.Now()
	}

	b.fastest = min(cmp.Or(b.fastest, took), took)
	b.congestion.observe(n+len(b.waiting), took, b.fastest)
	if n >= minBatch { // a smaller batch says little about the pace
		work := max(took-b.fastest, time.Millisecond)
		b.pacedLimit = max(minBatch, int(time.Duration(n)*2*slowBatch/work))
	}
}

// takeBatch dequeues the oldest calls of an isolation set, or those that are not isolated if from is nil, at most one per key. The
// remaining calls keep their order. The caller holds b.mu.
func (b *batcher) takeBatch(from *isolationSet) []*untypedCall {
	var batch, leftBehind []*untypedCall
	limit := min(cmp.Or(b.reducedLimit, b.MaxBatch), cmp.Or(b.pacedLimit, b.MaxBatch))
	rest := b.waiting
	keysInBatch := make(map[keyHash]bool, min(len(rest), limit))
	for size := 0; len(rest) > 0 && len(batch) < limit && size < maxBytes; rest = rest[1:] {
		switch c := rest[0]; {
		case c.withdrawn:
		case keysInBatch[c.keyHash], b.isolated[c.keyHash] != from:
			leftBehind = append(leftBehind, c)
		default:
			keysInBatch[c.keyHash] = true
			c.started = true
			batch = append(batch, c)
			size += c.size
		}
	}
	b.waiting = append(leftBehind, rest...)
	return batch
}

func (b *batcher) run(ctx context.Context, batch []*untypedCall) error {
	timeout := b.Timeout
	for _, c := range batch {
		timeout += c.extraTime
	}

	ctx, cancel := context.WithTimeoutCause(ctx, timeout, errBatchTimeout)
	defer cancel()
	if err := b.execute(ctx, batch); err != nil {
		return failAll(batch, err)
	}
	return nil
}

// failAll gives each call of batch the error err, and returns it.
func failAll(batch []*untypedCall, err error) error {
	for _, c := range batch {
		c.Err = err
	}
	return err
}

var errBatchTimeout = errors.New("the store timed out")

// close implements [Group.Close].
func (b *batcher) close() {
	b.mu.Lock()
	b.closed = true
	b.mu.Unlock()
	b.runners.Wait()
}
