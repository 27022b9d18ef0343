package group

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"
)

// A call can be slow by itself, as when a trigger works on its row. It would hold up its batch, and its retries would hold up
// every later one. A Group that Isolates finds such calls in four steps, and keeps them apart.
//
//  1. Probe. Once all regular batches have been in flight for slowBatch, the Group runs one more, the spare batch. That has a single
//     call, or it would add to an overload. If all batches have been overtaken, there is no overload, and it takes every key that
//     is not suspected.
//  2. Interrupt. A batch is overtaken if a later one succeeds at a pace at which it would long have ended. The store is then healthy,
//     so the batch is interrupted, and its calls are queued again. A slow store overtakes nothing, so none of its work is wasted.
//  3. Narrow down. The keys of a batch that was overtaken or has timed out are split into suspect sets, which never share a batch. The
//     sets of an overtaken batch keep its time limit. A key leaves its set when one of its calls succeeds.
//  4. Isolate. A key that was overtaken or has timed out on its own is slow, until one of its calls is quick. One slow call at a time
//     may take as long as it needs.

const (
	maxSuspectSets = 16          // few, because a call may wait for all the sets before it, but enough to split a batch in three rounds
	suspectSetTTL  = time.Minute // how long an unused set is remembered
)

var errInterrupted = errors.New("interrupted, because its batch was slow")

// A suspectSet is a set of keys, one of which may be slow. The nil set holds all the keys that are not suspected.
type suspectSet struct {
	slow       bool      // it has a single key, which is slow
	lastRunAt  time.Time // when its keys were last in a batch
	lastSeenAt time.Time // when it was made, or its slow key was last in the queue

	timeLimit time.Duration // that of the batch that it comes from; see runningBatch
}

func (p *suspectSet) isSlow() bool { return p != nil && p.slow }

// A runningBatch is a batch that has started. Its mutable fields are guarded by Group.mu.
type runningBatch[K comparable, In, Out any] struct {
	began          time.Time
	calls          []*Call[K, In, Out]
	carriesSuspect bool // it is a spare batch with a suspected key, so it must soon make room for the others

	isSlowCall bool          // it is the one slow call that may run
	overtaken  bool          // it has taken longer than timeLimit
	timeLimit  time.Duration // how long it may take, judging by a later batch that has overtaken it or its keys; 0 if none has
	interrupt  func()        // nil unless the whole batch is running
}

// maxInFlight returns the maximum number of batches in flight.
func (g *Group[K, In, Out]) maxInFlight() int {
	if g.Isolates {
		return g.Parallel + 1
	}
	return g.Parallel
}

// takeSpareBatch dequeues the call of a spare batch, if there is one, and returns its suspect set. It prefers a key that is not
// suspected, and avoids large calls and the keys in flight, whose rows may be locked. The caller holds g.mu, as it does for the next
// six methods.
func (g *Group[K, In, Out]) takeSpareBatch() ([]*Call[K, In, Out], *suspectSet) {
	inFlight := make(map[K]bool)
	for _, f := range g.inFlight {
		for _, c := range f.calls {
			inFlight[c.Key] = true
		}
	}
	eligible := func(c *Call[K, In, Out]) bool {
		if c.withdrawn || inFlight[c.Key] || g.suspects[c.Key].isSlow() {
			return false
		}
		return g.Size == nil || g.Size(c.In) < maxBytes
	}

	i := slices.IndexFunc(g.waiting, eligible)
	for newest, c := range slices.Backward(g.waiting) { // the oldest have arrived with the slow calls, and may be like them
		if eligible(c) && g.suspects[c.Key] == nil {
			i = newest
			break
		}
	}
	if i < 0 {
		return nil, nil
	}
	c := g.waiting[i]
	c.started = true
	g.waiting = slices.Delete(g.waiting, i, i+1)
	return []*Call[K, In, Out]{c}, g.suspects[c.Key]
}

// nextSuspectSet returns the set that the next regular batch is taken from. A slow key goes first, unless one is running.
func (g *Group[K, In, Out]) nextSuspectSet() *suspectSet {
	if len(g.suspects) == 0 {
		return nil
	}
	now := time.Now()
	if now.After(g.nextCleanupAt) {
		maps.DeleteFunc(g.suspects, func(_ K, p *suspectSet) bool { return now.Sub(p.lastSeenAt) > suspectSetTTL })
		g.nextCleanupAt = now.Add(time.Second)
	}

	var others []*suspectSet // in the order of the queue
	var slow *suspectSet     // the one that has gone longest without running
	for _, c := range g.waiting {
		switch p := g.suspects[c.Key]; {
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
	case slow != nil && !g.slowCallIsRunning():
		slow.lastRunAt = now
		return slow
	case len(others) == 0:
		return nil
	}
	return others[0]
}

func (g *Group[K, In, Out]) slowCallIsRunning() bool {
	return slices.ContainsFunc(g.inFlight, func(f *runningBatch[K, In, Out]) bool { return f.isSlowCall })
}

// allOvertaken reports whether each batch in flight has been overtaken, or comes from one that was.
func (g *Group[K, In, Out]) allOvertaken() bool {
	return !slices.ContainsFunc(g.inFlight, func(f *runningBatch[K, In, Out]) bool { return f.timeLimit == 0 })
}

// interruptOvertaken interrupts the earlier batches that would long have ended at the pace of quick, which has just succeeded.
func (g *Group[K, In, Out]) interruptOvertaken(quick *runningBatch[K, In, Out]) {
	took := time.Since(quick.began)
	for _, f := range g.inFlight[:slices.Index(g.inFlight, quick)] {
		expected := took * time.Duration(max(1, len(f.calls)/len(quick.calls)))
		if timeLimit := slowBatch + 2*expected; time.Since(f.began) >= timeLimit {
			f.timeLimit = timeLimit
			g.markOvertaken(f)
		}
	}
}

// markOvertaken interrupts f, unless it can be the one slow call.
func (g *Group[K, In, Out]) markOvertaken(f *runningBatch[K, In, Out]) {
	if f.interrupt == nil {
		return
	}
	f.overtaken = true
	if len(f.calls) == 1 && !g.slowCallIsRunning() {
		f.isSlowCall = true
	}
	if !f.isSlowCall {
		f.interrupt()
	}
}

// splitIntoSuspectSets assigns the keys of batch to new suspect sets.
func (g *Group[K, In, Out]) splitIntoSuspectSets(batch []*Call[K, In, Out], timeLimit time.Duration) {
	if g.suspects == nil {
		g.suspects = make(map[K]*suspectSet)
	}
	for calls := range slices.Chunk(batch, (len(batch)+maxSuspectSets-1)/maxSuspectSets) {
		p := &suspectSet{slow: len(batch) == 1, lastRunAt: time.Now(), lastSeenAt: time.Now(), timeLimit: timeLimit}
		for _, c := range calls {
			if p.slow || !g.suspects[c.Key].isSlow() {
				g.suspects[c.Key] = p
			}
		}
	}
}

// runInterruptibly is like run for the whole batch of f, which it lets a later batch interrupt.
func (g *Group[K, In, Out]) runInterruptibly(ctx context.Context, f *runningBatch[K, In, Out]) error {
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	g.mu.Lock()
	f.interrupt = interrupt
	switch {
	case f.isSlowCall: // it may take as long as it needs
	case f.timeLimit > 0:
		defer time.AfterFunc(f.timeLimit, func() {
			g.mu.Lock()
			defer g.mu.Unlock()
			g.markOvertaken(f)
		}).Stop()
	case f.carriesSuspect:
		defer time.AfterFunc(slowBatch, interrupt).Stop()
	}
	g.mu.Unlock()

	err := g.run(ctx, f.calls)
	if err != nil && ctx.Err() != nil {
		err = failAll(f.calls, errInterrupted)
	}
	g.updateSuspects(f, err)
	return err
}

// updateSuspects updates the suspect sets after the batch of f has ended with err.
func (g *Group[K, In, Out]) updateSuspects(f *runningBatch[K, In, Out], err error) {
	g.mu.Lock()
	defer g.mu.Unlock()

	f.interrupt = nil
	took := time.Since(f.began)
	switch {
	case f.overtaken:
		g.splitIntoSuspectSets(f.calls, f.timeLimit)
	case took >= g.Timeout:
		g.splitIntoSuspectSets(f.calls, 0)
	case err == nil:
		g.interruptOvertaken(f)
		if stillSlow := f.isSlowCall && took > slowBatch+g.fastest; stillSlow || len(g.suspects) == 0 {
			return
		}
		for _, c := range f.calls {
			mayClear := f.isSlowCall || !g.suspects[c.Key].isSlow() // a slow key is cleared only by a quick call of its own
			if c.Err == nil && mayClear {
				delete(g.suspects, c.Key)
			}
		}
	}
}
