// Package tally detects lost and reordered messages.
package tally

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// A Tick is a message with a sequence number, which starts at 0 for each pair of sender
// and receiver.
type Tick struct {
	From   uint32
	Number uint32
}

// Ticks returns n messages for each sender, numbered for round-robin delivery to the
// receivers.
func Ticks(senders, receivers, n int) [][]Tick {
	all := make([][]Tick, senders)
	for from := range all {
		all[from] = make([]Tick, n)
		for i := range all[from] {
			all[from][i] = Tick{From: uint32(from), Number: uint32(i / receivers)}
		}
	}
	return all
}

// A Counter counts the messages of one receiver. It is not safe for concurrent use.
type Counter struct {
	want      int
	got       int
	misplaced int
	next      []uint32 // next expected number from each sender
}

// NewCounter returns a Counter that expects a total of want messages from the given
// number of senders.
func NewCounter(senders, want int) *Counter {
	return &Counter{want: want, next: make([]uint32, senders)}
}

// Take counts a message and reports whether it was the last.
func (c *Counter) Take(t *Tick) (last bool) { return c.Count(t.From, t.Number) }

// Count is like [Counter.Take], but takes the message's fields.
func (c *Counter) Count(from, number uint32) (last bool) {
	if number != c.next[from] {
		c.misplaced++
	}
	c.next[from] = number + 1
	c.got++
	return c.got == c.want
}

// Got returns the number of messages received.
func (c *Counter) Got() int { return c.got }

// Misplaced returns the number of messages that arrived out of sequence.
func (c *Counter) Misplaced() int { return c.misplaced }

// Err returns a [*LossError] if any message was lost or reordered.
func (c *Counter) Err() error {
	if c.got == c.want && c.misplaced == 0 {
		return nil
	}
	return &LossError{Want: c.want, Got: c.got, Misplaced: c.misplaced}
}

// LossError reports lost or reordered messages.
type LossError struct {
	Want, Got int
	Misplaced int // messages that arrived out of sequence
}

func (e *LossError) Error() string {
	return fmt.Sprintf("tally: sent %d messages, received %d, %d out of sequence", e.Want, e.Got, e.Misplaced)
}

// Check returns a [*LossError] with the totals if any counter has an error.
func Check(counters []*Counter) error {
	var total LossError
	ok := true
	for _, c := range counters {
		total.Want += c.want
		total.Got += c.got
		total.Misplaced += c.misplaced
		ok = ok && c.Err() == nil
	}
	if ok {
		return nil
	}
	return &total
}

// Await waits for wg, or until ctx is done.
func Await(ctx context.Context, wg *sync.WaitGroup) error {
	done := make(chan struct{})
	go func() {
		wg.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return errors.Join(errors.New("tally: messages are missing"), context.Cause(ctx))
	}
}
