package actor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// mostQuits is the number of canceled remote requests that a system remembers per
// generation.
const mostQuits = 1024

var errGivenUp = fmt.Errorf("actor: request canceled by the caller: %w", context.Canceled)

// WhileAwaited returns a context derived from ctx that is also canceled when the caller
// cancels its request, on whichever node the caller runs. For example, an HTTP handler's
// request is canceled when the browser disconnects. ctx must be a handler's [Context] or
// derived from one. Call cancel when the work is done.
//
// The handler's own Context is not canceled in that case, so that a caller cannot leave a
// change half done by disconnecting. A caller that crashes or is partitioned does not
// cancel either context; only the deadline does.
func WhileAwaited(ctx context.Context) (awaited context.Context, cancel context.CancelFunc) {
	awaited, end := context.WithCancelCause(ctx)
	c, ok := FromContext(ctx)
	if !ok || !c.sender.IsFuture() {
		return awaited, func() { end(nil) }
	}
	q, l := &c.cell.system.quits, &listener{end}
	q.listen(c.sender, l)
	return awaited, func() {
		q.forget(c.sender, l)
		end(nil)
	}
}

// GaveUp reports that asker, a future on another node, has stopped waiting for its reply.
// It is intended for [Transport] implementations.
func (s *System) GaveUp(asker *PID) { s.quits.tell(asker) }

// StandIn returns a future that relays its result to asker, whose request this node is
// forwarding to a third node. The future fails after timeout, and is canceled if asker
// cancels. A timeout is relayed only if asker is itself a future. StandIn is intended for
// [Transport] implementations.
func (s *System) StandIn(asker *PID, timeout time.Duration) *Future {
	f := s.NewFuture(timeout)
	l := &listener{func(why error) { f.expire(0, why) }}
	s.quits.listen(asker, l)
	f.onDone(func(value any, err error) {
		s.quits.forget(asker, l)
		switch {
		case errors.Is(err, errGivenUp): // the caller is no longer waiting
		// an actor does not expect to be told about a missing reply
		case errors.Is(err, ErrUnknownOutcome) && !asker.IsFuture():
		case err != nil:
			s.Send(asker, err)
		default:
			s.Send(asker, value)
		}
	})
	return f
}

// quits tracks canceled requests and the listeners to notify about them. The zero value
// is ready to use.
type quits struct {
	mu             sync.Mutex
	listeners      map[pidKey][]*listener
	recent, before map[pidKey]bool // remote cancellations, which may overtake their requests
}

type listener struct{ end context.CancelCauseFunc }

func (q *quits) listen(asker *PID, l *listener) {
	key := asker.key()
	q.mu.Lock()
	if q.listeners == nil {
		q.listeners = make(map[pidKey][]*listener)
	}
	q.listeners[key] = append(q.listeners[key], l)
	over := q.recent[key] || q.before[key]
	q.mu.Unlock()
	if f := asker.future; over || f != nil && f.state.Load()&lapsed != 0 {
		l.end(errGivenUp)
	}
}

func (q *quits) forget(asker *PID, l *listener) {
	key := asker.key()
	q.mu.Lock()
	defer q.mu.Unlock()
	q.listeners[key] = slices.DeleteFunc(q.listeners[key], func(other *listener) bool { return other == l })
	if len(q.listeners[key]) == 0 {
		delete(q.listeners, key)
	}
}

func (q *quits) tell(asker *PID) {
	key := asker.key()
	q.mu.Lock()
	listeners := slices.Clone(q.listeners[key])
	if asker.future == nil {
		if q.recent == nil || len(q.recent) == mostQuits {
			q.recent, q.before = make(map[pidKey]bool), q.recent
		}
		q.recent[key] = true
	}
	q.mu.Unlock()
	for _, l := range listeners {
		l.end(errGivenUp)
	}
}

// giveUp notifies the handler of f's request that the caller has canceled. It does
// nothing if the deadline passed, because the handler knows the deadline.
func (f *Future) giveUp(why error, route Route, id string) {
	if errors.Is(why, context.DeadlineExceeded) || f.state.Load()&sent == 0 {
		return
	}
	f.system.quits.tell(&f.pid)
	if r, ok := route.(interface{ GiveUp(asker string) }); ok {
		r.GiveUp(id)
	}
}
