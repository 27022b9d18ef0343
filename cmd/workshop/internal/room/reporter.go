package room

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

const (
	// grace is how long a command waits on exit for a reachable room to respond.
	grace = 300 * time.Millisecond
	// retryDelay is how long a long-running command waits before retrying a failed send.
	retryDelay = 10 * time.Second
)

// Reporter reports a learner's progress to the room that the working copy has joined. It
// sends in the background and keeps only the latest update of each exercise. Its methods are
// not safe for concurrent use.
type Reporter struct {
	root    string
	client  *Client
	queued  chan struct{} // has a value if pending has grown since the sender last waited
	closing chan struct{} // closed by Close

	began  time.Time
	cancel context.CancelFunc // nil until started
	work   sync.WaitGroup

	mu      sync.Mutex
	reached bool    // whether the room has responded; guarded by mu
	pending []Where // unsent updates, oldest first, at most one for each exercise; guarded by mu
	lastErr error   // result of the latest update; guarded by mu
}

// NewReporter returns an idle Reporter.
func NewReporter(root string, client *Client) *Reporter {
	return &Reporter{root: root, client: client, queued: make(chan struct{}, 1), closing: make(chan struct{})}
}

// Begin reports whether the learner has joined a room, and if so starts checking that the
// room is reachable. It does not block and may be called repeatedly.
func (t *Reporter) Begin(ctx context.Context) bool {
	j, err := Load(t.root)
	if err != nil || j == nil {
		return false
	}
	if t.cancel == nil {
		ctx, t.cancel = context.WithCancel(context.WithoutCancel(ctx))
		t.began = time.Now()
		t.work.Go(func() { t.run(ctx, j.Address) })
	}
	return true
}

// Report queues an update for the room. It does not block.
func (t *Reporter) Report(ctx context.Context, where Where) {
	if !t.Begin(ctx) {
		return
	}
	t.mu.Lock()
	t.pending = append(slices.DeleteFunc(t.pending, func(older Where) bool { return older.Exercise == where.Exercise }), where)
	t.lastErr = ErrNoResponse // until a response arrives
	t.mu.Unlock()
	select {
	case t.queued <- struct{}{}:
	default:
	}
}

// Close stops the Reporter and returns an error if the latest update was not delivered. It
// waits only briefly, and only if the room may be reachable.
func (t *Reporter) Close() error {
	if t.cancel == nil {
		return nil
	}
	close(t.closing)
	t.mu.Lock()
	timeout := grace
	if !t.reached {
		timeout -= time.Since(t.began)
	}
	t.mu.Unlock()
	timer := time.AfterFunc(timeout, t.cancel)
	t.work.Wait()
	timer.Stop()
	t.cancel()
	t.client.http.CloseIdleConnections()
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lastErr
}

// run sends updates until Close is called, retrying those that fail.
func (t *Reporter) run(ctx context.Context, address string) {
	if t.client.hello(ctx, address) == nil {
		t.mu.Lock()
		t.reached = true
		t.mu.Unlock()
	}
	for {
		var retry <-chan time.Time
		if !t.flush(ctx) {
			retry = time.After(retryDelay)
		}
		select {
		case <-t.queued:
		case <-retry:
		case <-t.closing:
			if retry == nil {
				t.flush(ctx) // an update may have come just before Close
			}
			return
		}
	}
}

// flush sends the pending updates in order. It returns false if one of them needs a retry.
func (t *Reporter) flush(ctx context.Context) bool {
	for {
		t.mu.Lock()
		if len(t.pending) == 0 {
			t.mu.Unlock()
			return true
		}
		where := t.pending[0]
		t.mu.Unlock()
		if !t.send(ctx, where) {
			return false
		}
		t.mu.Lock()
		if t.pending[0] == where { // otherwise Report has superseded it
			t.pending = t.pending[1:]
		}
		t.mu.Unlock()
	}
}

// send makes one attempt to send a record. It returns true if no retry is needed, because
// the room accepted or permanently rejected the record, or the learner has left.
func (t *Reporter) send(ctx context.Context, where Where) bool {
	j, err := Load(t.root)
	if err != nil || j == nil {
		return true // the learner has since left
	}
	_, err = t.client.send(ctx, j.Address, j.Record(where))
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastErr, t.reached = err, !errors.Is(err, ErrNoResponse)
	return err == nil || errors.Is(err, ErrWrongCode) || errors.Is(err, ErrUnknownExercise)
}
