package actor

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"
)

// overflowInterval is the minimum time between two warnings about dropped messages.
const overflowInterval = 10 * time.Second

// overflowLog warns about messages that were dropped because a mailbox or send queue was
// full. It logs the first drop immediately, and then one summary per interval.
type overflowLog struct {
	logger *slog.Logger

	mu      sync.Mutex
	timer   *time.Timer // non-nil while warnings are suppressed
	dropped int         // since the last warning
	last    *DeadLetter
	closed  bool
}

// observe is an event stream handler.
func (o *overflowLog) observe(event any) {
	letter, ok := event.(*DeadLetter)
	if !ok || !errors.Is(letter.Reason, ErrMailboxFull) {
		return
	}
	o.mu.Lock()
	o.dropped++
	o.last = letter
	first := o.timer == nil && !o.closed
	if first {
		o.timer = time.AfterFunc(overflowInterval, o.flush)
	}
	o.mu.Unlock()
	if first {
		o.flush()
	}
}

// flush logs the drops that have not been reported and starts a new interval, if there are any.
func (o *overflowLog) flush() {
	o.mu.Lock()
	dropped, last := o.dropped, o.last
	o.dropped, o.last = 0, nil
	switch {
	case o.timer == nil:
	case dropped == 0 || o.closed:
		o.timer.Stop()
		o.timer = nil
	default:
		o.timer.Reset(overflowInterval)
	}
	o.mu.Unlock()
	if dropped > 0 {
		o.logger.Warn("actor: dropped messages because a mailbox or send queue is full; "+
			"slow the sender down by using requests or TrySend, or raise WithMailboxLimit or remote.WithQueueBytes",
			"count", dropped, "to", last.To.String(), "type", fmt.Sprintf("%T", last.Message), "cause", last.Reason)
	}
}

// close logs the remaining drops and stops the timer.
func (o *overflowLog) close() {
	o.mu.Lock()
	o.closed = true
	o.mu.Unlock()
	o.flush()
}
