package endpoint_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	endpoint "github.com/protocluster/workshop/chapters/chapter3/03_endpoint"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

const (
	queue    = 10
	pause    = 50 * time.Millisecond
	patience = time.Second
	latency  = time.Millisecond // the latency of a send or a dial
)

var (
	errRefused = errors.New("connection refused")
	errBroken  = errors.New("broken pipe")
)

// world is an endpoint together with a fake remote node.
type world struct {
	*endpoint.Endpoint
	s    *story.Story
	stop context.CancelFunc
	over chan struct{} // closed when Run has returned

	dialTime time.Duration // how long each dial takes; set it before the first Post

	mu     sync.Mutex
	up     bool
	got    []string
	dials  int
	open   int // open connections
	breaks int // the connection breaks just after delivering this many more messages; 0 means never
	ends   []error
}

// newWorld runs an endpoint until the test ends. The remote node starts out up or down.
func newWorld(t *testing.T, s *story.Story, up bool) *world {
	w := &world{s: s, up: up, dialTime: latency, over: make(chan struct{})}
	w.Endpoint = endpoint.New(endpoint.Config{Dial: w.dial, Queue: queue, Pause: pause, Patience: patience, Ended: w.ended})
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context())) // t.Context is canceled before the cleanup runs
	w.stop = stop
	go func() {
		defer story.Done(w.over)
		w.Run(ctx)
	}()
	t.Cleanup(func() {
		w.set(true) // unblocks any Post that is waiting for room
		story.Advance(time.Minute)
		stop()
		<-w.over
	})
	return w
}

func (w *world) ended(reason error) {
	w.s.Note("endpoint", "calls Ended: %v", reason)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ends = append(w.ends, reason)
}

// set brings the remote node up or down. Taking it down breaks the connection.
func (w *world) set(up bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.up != up {
		w.s.Note("node", "%s", map[bool]string{true: "comes up", false: "goes down"}[up])
	}
	w.up = up
}

func (w *world) dial(ctx context.Context) (endpoint.Connection, error) {
	select {
	case <-time.After(w.dialTime):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.dials++
	if !w.up {
		return nil, errRefused
	}
	w.open++
	w.s.Note("endpoint", "connects")
	return &connection{world: w}, nil
}

// connection is a fake connection to the remote node. Only the endpoint's goroutine uses
// it.
type connection struct {
	world          *world
	broken, closed bool
}

func (c *connection) Send(message []byte) error {
	<-time.After(latency)
	w := c.world
	w.mu.Lock()
	defer w.mu.Unlock()
	if c.broken = c.broken || c.closed || !w.up; c.broken {
		w.s.Note("node", "%s is lost", message)
		return errBroken
	}
	w.got = append(w.got, string(message))
	w.s.Note("node", "receives %s", message)
	if w.breaks--; w.breaks == 0 {
		c.broken = true
		w.s.Note("node", "the connection breaks")
		return errBroken
	}
	return nil
}

func (c *connection) Close() error {
	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	if !c.closed {
		c.closed = true
		c.world.open--
	}
	return nil
}

// post posts the messages numbered first through last, and fails the test if any is
// rejected.
func (w *world) post(first, last int) {
	w.s.Note("", "posts %s", strings.Join(all(first, last), ", "))
	for n := first; n <= last; n++ {
		err := w.Post([]byte(strconv.Itoa(n)))
		if err != nil {
			w.s.Note("endpoint", "Post(%d): %v", n, err)
		}
		w.s.Need(err, story.Failure{Happened: "Post rejected a message, although the queue has room.", Lesson: "Post must queue the message whether or not the node is reachable.", Read: "backpressure"})
	}
}

// state is a snapshot of what the world has recorded.
type state struct {
	got         []string
	dials, open int
	ends        []error
}

// after advances the clock by d and returns the resulting state.
func (w *world) after(d time.Duration) state {
	story.Advance(d)
	w.mu.Lock()
	defer w.mu.Unlock()
	return state{slices.Clone(w.got), w.dials, w.open, slices.Clone(w.ends)}
}
