package group

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"
)

// A call can be slow by itself, as when a trigger works on its row. It would hold up its batch, and its retries would
// hold up every later one. A Group that Isolates therefore finds such calls, and keeps them apart:
//
//   - While all of its batches have been in flight for slowBatch, it runs a spare one. That has a single call, or it would add to
//     an overload. If all batches have been overtaken, there is no overload, and the spare one takes the keys that are not
//     suspected at once.
//   - A batch is overtaken if a later one succeeds at a pace at which it would long have ended. The store is then healthy, so the
//     batch is interrupted, and its calls are queued again. A slow store overtakes nothing, so none of its work is wasted.
//   - The keys of a batch that was overtaken or has timed out are divided into parts, which never share a batch. The parts
//     of an overtaken batch are held to the same pace. A key leaves its part when one of its calls succeeds.
//   - A key that was overtaken or has timed out on its own is slow, until one of its calls is quick. One slow call at a time may
//     take as long as it needs.

const (
	maxParts = 16          // few, because a call may wait for all the parts before it, but enough to divide a batch in three rounds
	partFor  = time.Minute // how long an unused part is remembered
)

var errInterrupted = errors.New("interrupted, because its batch was slow")

// A part is a set of keys, one of which may be slow. The nil part holds all the keys that are not suspected.
type part struct {
	slow  bool      // it has a single key, which is slow
	tried time.Time // when its keys were last in a batch
	seen  time.Time // when it was made, or its slow key was last in the queue

	allowed time.Duration // that of the batch that it comes from; see flight
}

func (p *part) isSlow() bool { return p != nil && p.slow }

// A flight is a batch that has started. Its mutable fields are guarded by Group.mu.
type flight[K comparable, In, Out any] struct {
	began          time.Time
	batch          []*Call[K, In, Out]
	carriesSuspect bool // it is a spare batch with a suspected key, so it must soon make room for the others

	slow      bool          // it is the one slow call that may run
	overtaken bool          // it has taken longer than allowed
	allowed   time.Duration // ample for it at the pace of the batch that has overtaken it or its keys; 0 if none has
	interrupt func()        // nil unless the whole batch is running
}

// slots returns the maximum number of batches in flight.
func (g *Group[K, In, Out]) slots() int {
	if g.Isolates {
		return g.Parallel + 1
	}
	return g.Parallel
}

// nextSpare dequeues the call of a spare batch, if there is one, and returns its part. It prefers a key that is not suspected, and
// avoids large calls and the keys in flight, whose rows may be locked. The caller holds g.mu, as it does for the next six methods.
func (g *Group[K, In, Out]) nextSpare() ([]*Call[K, In, Out], *part) {
	inFlight := make(map[K]bool)
	for _, f := range g.inFlight {
		for _, c := range f.batch {
			inFlight[c.Key] = true
		}
	}
	eligible := func(c *Call[K, In, Out]) bool {
		return !c.withdrawn && !inFlight[c.Key] && !g.parts[c.Key].isSlow() && (g.Size == nil || g.Size(c.In) < maxBytes)
	}

	i := slices.IndexFunc(g.waiting, eligible)
	for newest, c := range slices.Backward(g.waiting) { // the oldest have arrived with the slow calls, and may be like them
		if eligible(c) && g.parts[c.Key] == nil {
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
	return []*Call[K, In, Out]{c}, g.parts[c.Key]
}

// nextPart returns the part that the next regular batch is taken from.
func (g *Group[K, In, Out]) nextPart() *part {
	if len(g.parts) == 0 {
		return nil
	}
	now := time.Now()
	if now.After(g.sweepAt) {
		maps.DeleteFunc(g.parts, func(_ K, p *part) bool { return now.Sub(p.seen) > partFor })
		g.sweepAt = now.Add(time.Second)
	}

	var others []*part // in the order of the queue
	var slow *part     // the one that has gone longest without a turn
	for _, c := range g.waiting {
		switch p := g.parts[c.Key]; {
		case c.withdrawn:
		case !p.isSlow():
			others = append(others, p)
		default:
			p.seen = now
			if slow == nil || p.tried.Before(slow.tried) {
				slow = p
			}
		}
	}
	switch {
	case slow != nil && !g.hasSlowFlight():
		slow.tried = now
		return slow
	case len(others) == 0:
		return nil
	}
	return others[0]
}

func (g *Group[K, In, Out]) hasSlowFlight() bool {
	return slices.ContainsFunc(g.inFlight, func(f *flight[K, In, Out]) bool { return f.slow })
}

// allOvertaken reports whether each batch in flight has been overtaken, or comes from one that was.
func (g *Group[K, In, Out]) allOvertaken() bool {
	return !slices.ContainsFunc(g.inFlight, func(f *flight[K, In, Out]) bool { return f.allowed == 0 })
}

// overtake deals with the batches that quick, which has just succeeded, has overtaken.
func (g *Group[K, In, Out]) overtake(quick *flight[K, In, Out]) {
	took := time.Since(quick.began)
	for _, f := range g.inFlight[:slices.Index(g.inFlight, quick)] {
		expected := took * time.Duration(max(1, len(f.batch)/len(quick.batch)))
		if allowed := slowBatch + 2*expected; time.Since(f.began) >= allowed {
			f.allowed = allowed
			g.markOvertaken(f)
		}
	}
}

// markOvertaken interrupts f, unless it can be the one slow call.
func (g *Group[K, In, Out]) markOvertaken(f *flight[K, In, Out]) {
	if f.interrupt == nil {
		return
	}
	f.overtaken = true
	if len(f.batch) == 1 && !g.hasSlowFlight() {
		f.slow = true
	}
	if !f.slow {
		f.interrupt()
	}
}

// divide assigns the keys of batch to new parts.
func (g *Group[K, In, Out]) divide(batch []*Call[K, In, Out], allowed time.Duration) {
	if g.parts == nil {
		g.parts = make(map[K]*part)
	}
	for calls := range slices.Chunk(batch, (len(batch)+maxParts-1)/maxParts) {
		p := &part{slow: len(batch) == 1, tried: time.Now(), seen: time.Now(), allowed: allowed}
		for _, c := range calls {
			if p.slow || !g.parts[c.Key].isSlow() {
				g.parts[c.Key] = p
			}
		}
	}
}

// runWatched is like run for the whole batch of f, which it lets a later batch interrupt.
func (g *Group[K, In, Out]) runWatched(ctx context.Context, f *flight[K, In, Out]) error {
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	g.mu.Lock()
	f.interrupt = interrupt
	switch {
	case f.slow:
	case f.allowed > 0:
		defer time.AfterFunc(f.allowed, func() {
			g.mu.Lock()
			defer g.mu.Unlock()
			g.markOvertaken(f)
		}).Stop()
	case f.carriesSuspect:
		defer time.AfterFunc(slowBatch, interrupt).Stop()
	}
	g.mu.Unlock()

	err := g.run(ctx, f.batch)
	if err != nil && ctx.Err() != nil {
		err = fail(f.batch, errInterrupted)
	}
	g.updateParts(f, err)
	return err
}

// updateParts updates the parts after the batch of f has ended with err.
func (g *Group[K, In, Out]) updateParts(f *flight[K, In, Out], err error) {
	g.mu.Lock()
	defer g.mu.Unlock()

	f.interrupt = nil
	took := time.Since(f.began)
	switch {
	case f.overtaken:
		g.divide(f.batch, f.allowed)
	case took >= g.Timeout:
		g.divide(f.batch, 0)
	case err == nil:
		g.overtake(f)
		if stillSlow := f.slow && took > slowBatch+g.fastest; stillSlow || len(g.parts) == 0 {
			return
		}
		for _, c := range f.batch {
			if c.Err == nil && (f.slow || !g.parts[c.Key].isSlow()) {
				delete(g.parts, c.Key)
			}
		}
	}
}
