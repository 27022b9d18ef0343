package pidcache_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pidcache "github.com/protocluster/workshop/chapters/chapter4/05_pidcache"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

var (
	user1 = cluster.NewClusterIdentity("user", "1")
	user2 = cluster.NewClusterIdentity("user", "2")
	cart1 = cluster.NewClusterIdentity("cart", "1")
)

// at returns the PID of an actor on the given member. Each call returns a new pointer, as
// decoding a PID from the network would.
func at(member int, id string) *actor.PID {
	return actor.NewPID(fmt.Sprintf("10.0.0.%d:8090", member), id)
}

const (
	usualReply     = "pong"
	defaultTimeout = 5 * time.Second
)

// These limits stop a Request that would otherwise retry forever.
const (
	maxAttempts = 2000
	maxDuration = time.Minute
)

var (
	errTooManyAttempts = errors.New("test aborted the request after 2000 attempts")
	errTooLong         = errors.New("test aborted the request after one minute")
)

// world is a scripted router and the cache under test.
type world struct {
	t     *testing.T
	s     *story.Story
	cache *pidcache.Cache
	began time.Time
	over  chan struct{} // closed when the test ends, to release all waits

	// These fields script the test. Calls are numbered from 1.
	locate  func(nth int) (*actor.PID, error)
	deliver func(nth int, pid *actor.PID) (any, error)

	mu       sync.Mutex
	located  int
	attempts []time.Duration // time of each Deliver call, relative to began
}

// newWorld returns a healthy world, with user/1 active on member 1.
func newWorld(t *testing.T, s *story.Story) *world {
	w := &world{
		t: t, s: s, cache: pidcache.New(), began: time.Now(), over: make(chan struct{}),
		locate:  func(int) (*actor.PID, error) { return at(1, "user/1"), nil },
		deliver: func(int, *actor.PID) (any, error) { return usualReply, nil },
	}
	t.Cleanup(func() { close(w.over) })
	return w
}

// wait sleeps for d. If ctx is done first, it returns a timeout of the given class.
func (w *world) wait(ctx context.Context, d time.Duration, class error) error {
	select {
	case <-time.After(d):
		return nil
	case <-w.over:
		return nil
	case <-ctx.Done():
		return &actor.TimeoutError{Class: class}
	}
}

// settle fails the test if a goroutine is blocked on a mutex during a lookup.
func (w *world) settle() {
	w.t.Helper()
	w.s.Settle(story.Failure{
		Misconception: "looks-up-under-its-lock",
		Happened:      "A goroutine is blocked on the cache's mutex, which is held during the lookup of user/1.",
		Lesson: "A lookup calls another member, which may be unreachable. Holding the cache's lock during it " +
			"blocks all requests, even cache hits.",
		Read: "cache-hits",
	})
}

func (w *world) Locate(_ context.Context, id cluster.Identity) (*actor.PID, error) {
	w.mu.Lock()
	w.located++
	nth := w.located
	w.mu.Unlock()
	if err := w.enough(nth); err != nil {
		return nil, err
	}
	w.s.Draw(story.Message("caller", "lookup", fmt.Sprintf("Locate(%s)", id)))
	pid, err := w.locate(nth)
	w.s.Draw(story.Reply("lookup", "caller", "on "+hostOf(pid), err))
	return pid, err
}

func (w *world) Deliver(_ context.Context, pid *actor.PID, _ any) (any, error) {
	w.mu.Lock()
	w.attempts = append(w.attempts, time.Since(w.began))
	nth := len(w.attempts)
	w.mu.Unlock()
	if err := w.enough(nth); err != nil {
		return nil, err
	}
	w.s.Draw(story.Message("caller", hostOf(pid), fmt.Sprint("Deliver to ", pid)))
	reply, err := w.deliver(nth, pid)
	w.s.Draw(story.Reply(hostOf(pid), "caller", reply, err))
	return reply, err
}

// hostOf returns the name of the member in a PID from at.
func hostOf(pid *actor.PID) string {
	if pid == nil {
		return "no member"
	}
	return strings.NewReplacer("10.0.0.", "n", ":8090", "").Replace(pid.Address)
}

func (w *world) enough(nth int) error {
	switch {
	case nth > maxAttempts:
		return errTooManyAttempts
	case time.Since(w.began) > maxDuration:
		return errTooLong
	}
	return nil
}

// request sends a request to user/1 with the given timeout.
func (w *world) request(timeout time.Duration) (any, error) {
	ctx, cancel := context.WithTimeout(w.t.Context(), timeout)
	defer cancel()
	return pidcache.Request(ctx, w.cache, w, user1, "ping")
}

// bounded is like request, but fails the test if Request retries in a tight loop.
func (w *world) bounded(timeout time.Duration) (any, error) {
	w.t.Helper()
	before := len(w.attempts)
	reply, err := w.request(timeout)
	if errors.Is(err, errTooManyAttempts) {
		w.s.Fatal(story.Failure{
			Misconception: "no-pause",
			Happened:      fmt.Sprintf("While user/1 was unavailable, one caller made %d attempts within %v.", len(w.attempts)-before, (w.attempts[len(w.attempts)-1] - w.attempts[before]).Round(time.Millisecond)),
			Lesson:        "Retrying without backoff makes an overload worse.",
			Read:          "backoff-and-jitter",
		})
	}
	return reply, err
}

// early fails the test if a request gave up before its deadline.
func (w *world) early(err error, took, timeout time.Duration) {
	w.t.Helper()
	if err != nil && took < timeout {
		w.s.Fatal(story.Failure{
			Misconception: "three-times-is-enough",
			Happened:      fmt.Sprintf("user/1 was unavailable. The request had a %v timeout but gave up after %v.", timeout, took.Round(time.Millisecond)),
			Got:           fmt.Sprintf("%v, after attempts at %s", err, w.when(1)), Want: "retries until the deadline",
			Lesson: "Request must retry every error that matches actor.ErrNotDelivered until ctx is done. Check for a limit on " +
				"attempts, and that you test errors with errors.Is.",
			Otherwise: "Request returned just before its deadline. It must keep waiting until ctx is done, even if the next retry " +
				"would come too late.",
			Read: "deadlines",
		}.If(took < timeout-300*time.Millisecond))
	}
}

// works fails the test unless a request gets the usual reply.
func (w *world) works(why string) {
	w.t.Helper()
	reply, err := w.request(defaultTimeout)
	if w.s.Need(w.s.Did("Request(user/1)", err), story.Failure{
		Happened: why, Lesson: "Get the PID from the cache, or from the router on a miss. Then deliver the message.", Read: "what-to-write",
	}); reply != usualReply {
		w.s.Fatal(story.Failure{Happened: "Request did not return the actor's reply.", Got: reply, Want: usualReply, Lesson: "Return the reply unchanged.", Read: "what-to-write"})
	}
}

// counts checks the number of lookups and deliveries.
func (w *world) counts(lookups, deliveries int, f story.Failure) {
	w.t.Helper()
	w.mu.Lock()
	located, tried := w.located, len(w.attempts)
	w.mu.Unlock()
	if located != lookups || tried != deliveries {
		f.Got = fmt.Sprintf("%d lookups, %d deliveries", located, tried)
		f.Want = fmt.Sprintf("%d lookups, %d deliveries", lookups, deliveries)
		w.s.Fatal(f)
	}
}

// when formats the times of the attempts, starting at index from.
func (w *world) when(from int) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var times []string
	for _, at := range w.attempts[min(from, len(w.attempts)):] {
		times = append(times, at.Round(time.Millisecond).String())
	}
	const most = 10
	if n := len(times); n > most {
		times = append(times[:most], fmt.Sprintf("… %d in total", n))
	}
	return strings.Join(times, " ")
}

// pauses returns the delays between attempts, starting at index from.
func (w *world) pauses(from int) []time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	var pauses []time.Duration
	for i := from + 1; i < len(w.attempts); i++ {
		pauses = append(pauses, w.attempts[i]-w.attempts[i-1])
	}
	return pauses
}

// These are library errors, as a router would return them.
var (
	errStopped = fmt.Errorf("%w: user/1", actor.ErrStopped)
	errUnknown = &actor.TimeoutError{After: time.Second, Class: actor.ErrUnknownOutcome}
	errOwn     = &actor.ReplyError{Err: errors.New("the account is frozen")}
)

// moving is the router of one request, whose first two deliveries fail. It shares no lock with other requests, because
// that could hide a data race.
type moving struct{ attempts atomic.Int32 }

func (*moving) Locate(_ context.Context, id cluster.Identity) (*actor.PID, error) {
	return at(2, id.String()), nil
}

func (m *moving) Deliver(context.Context, *actor.PID, any) (any, error) {
	if m.attempts.Add(1) <= 2 {
		return nil, actor.ErrNotDelivered
	}
	return usualReply, nil
}
