package groupcommit

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"
)

// A call can be slow by itself, as when a trigger works on its row. It would hold up its batch, and its retries would hold up
// every later one. With IsolatesSlowKeys, a Group finds such calls in four steps, and keeps them apart.
//
//  1. Hedge. Once all regular batches have been in flight for slowBatch, the Group runs one more, the hedged batch. That has a single
//     call, or it would add to an overload. If all batches have been overtaken, there is no overload, and it takes every key that
//     is not isolated.
//  2. Interrupt. A batch is overtaken if a later one succeeds at a pace at which it would long have ended. The store is then healthy,
//     so the batch is interrupted, and its calls are queued again. A slow store overtakes nothing, so none of its work is wasted.
//  3. Narrow down. The keys of a batch that was overtaken or has timed out are split into isolation sets, which never share a batch. The
//     sets of an overtaken batch keep its time limit. A key leaves its set when one of its calls succeeds.
//  4. Single out. A key that was overtaken or has timed out on its own is slow, until one of its calls is quick. One slow call at a time
//     may take as long as it needs.

const (
	maxIsolationSets = 16          // few, because a call may wait for all the sets before it, but enough to split a batch in three rounds
	isolationSetTTL  = time.Minute // how long an unused set is remembered
)

var errInterrupted = errors.New("interrupted, because its batch was slow")

// An isolationSet is a set of keys, one of which may be slow. The nil set holds all the keys that are not isolated.
type isolationSet struct {
	slow       bool      // it has a single key, which is slow
	lastRunAt  time.Time // when its keys were last in a batch
	lastSeenAt time.Time // when it was made, or its slow key was last in the queue

	timeLimit time.Duration // that of the batch that it comes from; see runningBatch
}

func (p *isolationSet) isSlow() bool { return p != nil && p.slow }

// A runningBatch is a batch that has started. Its mutable fields are guarded by batcher.mu.
type runningBatch struct {
	began          time.Time
	calls          []*untypedCall
	hasIsolatedKey bool // it is a hedged batch with an isolated key, so it must soon make room for the others

	isSlowCall bool          // it is the one slow call that may run
	overtaken  bool          // it has taken longer than timeLimit
	timeLimit  time.Duration // how long it may take, judging by a later batch that has overtaken it or its keys; 0 if none has
	interrupt  func()        // nil unless the whole batch is running
}

// maxInFlight returns the maximum number of batches in flight.
func (b *batcher) maxInFlight() int {
	if b.IsolatesSlowKeys {
		return b.Parallel + 1
	}
	return b.Parallel
}

// takeHedgedBatch dequeues the call of a hedged batch, if there is one, and returns its isolation set. It prefers a key that is not
// isolated, and avoids large calls and the keys in flight, whose rows may be locked. The caller holds b.mu, as it does for the next
// six methods.
func (b *batcher) takeHedgedBatch() ([]*untypedCall, *isolationSet) {
	inFlight := make(map[keyHash]bool)
	for _, f := range b.inFlight {
		for _, c := range f.calls {
			inFlight[c.keyHash] = true
		}
	}
	eligible := func(c *untypedCall) bool {
		if c.withdrawn || inFlight[c.keyHash] || b.isolated[c.keyHash].isSlow() {
			return false
		}
		return c.size < maxBytes
	}

	i := slices.IndexFunc(b.waiting, eligible)
	for newest, c := range slices.Backward(b.waiting) { // the oldest have arrived with the slow calls, and may be like them
		if eligible(c) && b.isolated[c.keyHash] == nil {
			i = newest
			break
		}
	}
	if i < 0 {
		return nil, nil
	}
	c := b.waiting[i]
	c.started = true
	b.waiting = slices.Delete(b.waiting, i, i+1)
	return []*untypedCall{c}, b.isolated[c.keyHash]
}

// nextIsolationSet returns the set that the next regular batch is taken from. A slow key goes first, unless one is running.
func (b *batcher) nextIsolationSet() *isolationSet {
	if len(b.isolated) == 0 {
		return nil
	}
	now := time.Now()
	if now.After(b.nextCleanupAt) {
		maps.DeleteFunc(b.isolated, func(_ keyHash, p *isolationSet) bool { return now.Sub(p.lastSeenAt) > isolationSetTTL })
		b.nextCleanupAt = now.Add(time.Second)
	}

	var others []*isolationSet // in the order of the queue
	var slow *isolationSet     // the one that has gone longest without running
	for _, c := range b.waiting {
		switch p := b.isolated[c.keyHash]; {
		case c.withdrawn:
		case !p.isSlow():
			others = append(others, p)
		default:
			p.lastSeenAt = now
			if slow == nil || p.lastRunAt.Before(slow.lastRunAt) {
				slow = p
			}
		}
	}
	switch {
	case slow != nil && !b.slowCallIsRunning():
		slow.lastRunAt = now
		return slow
	case len(others) == 0:
		return nil
	}
	return others[0]
}

func (b *batcher) slowCallIsRunning() bool {
	return slices.ContainsFunc(b.inFlight, func(f *runningBatch) bool { return f.isSlowCall })
}

// allOvertaken reports whether each batch in flight has been overtaken, or comes from one that was.
func (b *batcher) allOvertaken() bool {
	return !slices.ContainsFunc(b.inFlight, func(f *runningBatch) bool { return f.timeLimit == 0 })
}

// interruptOvertaken interrupts the earlier batches that would long have ended at the pace of quick, which has just succeeded.
func (b *batcher) interruptOvertaken(quick *runningBatch) {
	took := time.Since(quick.began)
	for _, f := range b.inFlight[:slices.Index(b.inFlight, quick)] {
		expected := took * time.Duration(max(1, len(f.calls)/len(quick.calls)))
		if timeLimit := slowBatch + 2*expected; time.Since(f.began) >= timeLimit {
			f.timeLimit = timeLimit
			b.markOvertaken(f)
		}
	}
}

// markOvertaken interrupts f, unless it can be the one slow call.
func (b *batcher) markOvertaken(f *runningBatch) {
	if f.interrupt == nil {
		return
	}
	f.overtaken = true
	if len(f.calls) == 1 && !b.slowCallIsRunning() {
		f.isSlowCall = true
	}
	if !f.isSlowCall {
		f.interrupt()
	}
}

// splitIntoIsolationSets assigns the keys of batch to new isolation sets.
func (b *batcher) splitIntoIsolationSets(batch []*untypedCall, timeLimit time.Duration) {
	if b.isolated == nil {
		b.isolated = make(map[keyHash]*isolationSet)
	}
	for calls := range slices.Chunk(batch, (len(batch)+maxIsolationSets-1)/maxIsolationSets) {
		p := &isolationSet{slow: len(batch) == 1, lastRunAt: time.Now(), lastSeenAt: time.Now(), timeLimit: timeLimit}
		for _, c := range calls {
			if p.slow || !b.isolated[c.keyHash].isSlow() {
				b.isolated[c.keyHash] = p
			}
		}
	}
}

// runInterruptibly is like run for the whole batch of f, which it lets a later batch interrupt.
func (b *batcher) runInterruptibly(ctx context.Context, f *runningBatch) error {
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	b.mu.Lock()
	f.interrupt = interrupt
	switch {
	case f.isSlowCall: // it may take as long as it needs
	case f.timeLimit > 0:
		defer time.AfterFunc(f.timeLimit, func() {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.markOvertaken(f)
		}).Stop()
	case f.hasIsolatedKey:
		defer time.AfterFunc(slowBatch, interrupt).Stop()
	}
	b.mu.Unlock()

	err := b.run(ctx, f.calls)
	if err != nil && ctx.Err() != nil {
		err = failAll(f.calls, errInterrupted)
	}
	b.updateIsolationSets(f, err)
	return err
}

// updateIsolationSets updates the isolation sets after the batch of f has ended with err.
func (b *batcher) updateIsolationSets(f *runningBatch, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	f.interrupt = nil
	took := time.Since(f.began)
	switch {
	case f.overtaken:
		b.splitIntoIsolationSets(f.calls, f.timeLimit)
	case took >= b.Timeout:
		b.splitIntoIsolationSets(f.calls, 0)
	case err == nil:
		b.interruptOvertaken(f)
		if stillSlow := f.isSlowCall && took > slowBatch+b.fastest; stillSlow || len(b.isolated) == 0 {
			return
		}
		for _, c := range f.calls {
			mayClear := f.isSlowCall || !b.isolated[c.keyHash].isSlow() // a slow key is cleared only by a quick call of its own
			if c.Err == nil && mayClear {
				delete(b.isolated, c.keyHash)
			}
		}
	}
}
