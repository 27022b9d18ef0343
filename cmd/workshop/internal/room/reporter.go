package room

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// grace is how long a command waits on exit for a reachable room to respond.
	grace = 300 * time.Millisecond
	// tryAgain is how long a long-running command waits before retrying a failed send.
	tryAgain = 10 * time.Second
)

// Teller reports a learner's progress to the room that the working copy has joined. It
// sends in the background and keeps only the latest update. Its methods are not safe for
// concurrent use.
type Teller struct {
	root   string
	client *Client
	news   chan Where    // latest unsent update
	ending chan struct{} // closed by Close

	began  time.Time
	cancel context.CancelFunc // nil until started
	work   sync.WaitGroup

	mu      sync.Mutex
	reached bool  // whether the room has responded; guarded by mu
	fault   error // result of the latest update; guarded by mu
}

// NewTeller returns an idle Teller.
func NewTeller(root string, client *Client) *Teller {
	return &Teller{root: root, client: client, news: make(chan Where, 1), ending: make(chan struct{})}
}

// Begin reports whether the learner has joined a room, and if so starts checking that the
// room is reachable. It does not block and may be called repeatedly.
func (t *Teller) Begin(ctx context.Context) bool {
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

// Tell queues an update for the room. It does not block.
func (t *Teller) Tell(ctx context.Context, where Where) {
	if !t.Begin(ctx) {
		return
	}
	select {
	case <-t.news: // drop the superseded update
	default:
	}
	t.mu.Lock()
	t.fault = ErrNoAnswer // until a response arrives
	t.mu.Unlock()
	t.news <- where
}

// Close stops the Teller and returns an error if the latest update was not delivered. It
// waits only briefly, and only if the room may be reachable.
func (t *Teller) Close() error {
	if t.cancel == nil {
		return nil
	}
	close(t.ending)
	t.mu.Lock()
	patience := grace
	if !t.reached {
		patience -= time.Since(t.began)
	}
	t.mu.Unlock()
	timer := time.AfterFunc(patience, t.cancel)
	t.work.Wait()
	timer.Stop()
	t.cancel()
	t.client.http.CloseIdleConnections()
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.fault
}

// run sends updates until Close is called, retrying those that fail.
func (t *Teller) run(ctx context.Context, address string) {
	if t.client.hello(ctx, address) == nil {
		t.mu.Lock()
		t.reached = true
		t.mu.Unlock()
	}
	for {
		where, more := t.next()
		if !more {
			return
		}
		for !t.tell(ctx, where) {
			select {
			case where = <-t.news:
			case <-time.After(tryAgain):
			case <-t.ending:
				return
			}
		}
	}
}

// next waits for an update. After Close, it returns a pending update if there is one.
func (t *Teller) next() (where Where, more bool) {
	select {
	case where = <-t.news:
		return where, true
	case <-t.ending:
	}
	select {
	case where = <-t.news:
		return where, true
	default:
		return where, false
	}
}

// tell makes one attempt to send a record. It returns true if no retry is needed, because
// the room accepted or permanently rejected the record, or the learner has left.
func (t *Teller) tell(ctx context.Context, where Where) bool {
	j, err := Load(t.root)
	if err != nil || j == nil {
		return true // the learner has since left
	}
	_, err = t.client.tell(ctx, j.Address, j.Record(where))
	t.mu.Lock()
	defer t.mu.Unlock()
	t.fault, t.reached = err, !errors.Is(err, ErrNoAnswer)
	return err == nil || errors.Is(err, ErrWord) || errors.Is(err, ErrOther)
}
