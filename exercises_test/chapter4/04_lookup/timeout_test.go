package lookup_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func TestLocate_StartsRunConcurrently(t *testing.T) {
	story.Bubble(t, "A hundred actors that each take 100ms to start are all running after 100ms.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1 := w.nodes[0]
		w.locate(n1, user2)
		var callers []*caller
		for i := range 100 {
			callers = append(callers, w.dial(n1, cluster.NewClusterIdentity("cart", fmt.Sprint(i)), timeout))
		}
		s.Note("callers", "ask n1 for cart/0 to cart/99")
		w.settle()
		story.Advance(100 * time.Millisecond)
		found := 0
		for _, c := range callers {
			select {
			case <-c.done:
				w.need(c.pid, c.err)
				found++
			default:
			}
		}
		if found < len(callers) {
			s.Fatal(story.Failure{
				Misconception: "a-pool-of-starters",
				Happened:      "A hundred carts were looked up concurrently, and each takes 100ms to start.",
				Got:           fmt.Sprintf("%d after 100ms", found), Want: "all of them",
				Lesson: "Starts of different identities must run concurrently. Check for a lock, a queue or a worker pool that " +
					"they share.",
				Otherwise: "Every lookup must return its actor's PID after 100ms, because starts of different identities are " +
					"independent.",
				Read: "independent-identities",
			}.If(found > 1))
		}
	})
}

func TestLocate_FollowsOwnerChange(t *testing.T) {
	story.Bubble(t, "Every lookup checks the owner, even if the actor is active on this member.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1, n2 := w.nodes[0], w.nodes[1]
		old := w.locate(n1, user1)
		w.place(func(*node, cluster.Identity) (cluster.Member, error) { return n2.self, nil })
		s.Note("", "user/1 now belongs to n2")
		got := w.locate(n1, user1)
		served, err := n1.Serve(t.Context(), user1)
		_ = s.Did("n1: Serve(user/1)", err)
		moved, ok := errors.AsType[*cluster.MovedError](err)
		if got.Address != n2.self.Address || !ok || moved.Owner.ID != "n2" {
			s.Fatal(story.Failure{
				Misconception: "what-lives-here-stays-here",
				Happened:      fmt.Sprintf("user/1 was started on n1 as %s. Then n2 became its owner, and it was looked up on n1.", old),
				Got:           fmt.Sprintf("Locate: %v; Serve: %v, error %v", got, served, err), Want: "Locate: the actor on n2; Serve: a *cluster.MovedError that names n2",
				Lesson: "All other members now send to n2. A caller that still gets the actor on n1 is talking to a different user/1.",
				Otherwise: "After the owner changes, Locate must ask the new owner, and Serve must return a *cluster.MovedError that " +
					"names it.",
				Read: "local-and-remote-lookups",
			}.If(got.Equal(old) || old.Equal(served)))
		}
	})
}

func TestLocate_RemoteCallerTimesOut(t *testing.T) {
	story.Bubble(t, "Each caller's own deadline applies to a remote lookup too.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n2 := w.nodes[1]
		w.locate(n2, user2)
		short := w.call(n2, user1, 10*time.Millisecond)
		story.Advance(5 * time.Millisecond)
		long := w.call(n2, user1, timeout)
		pid, err := w.answer(long)
		w.await(short)
		if err != nil || pid == nil || short.err == nil || short.after != 10*time.Millisecond {
			s.Fatal(story.Failure{
				Misconception: "asks-once-for-all",
				Happened: "Two callers on n2 looked up user/1, which belongs to n1 and takes 100ms to start. The " +
					"first had a 10ms timeout and the second had 5s.",
				Got: fmt.Sprintf("the first: error %v after %v; the second: %v, error %v", short.err, short.after, pid, err), Want: "the first: an error after 10ms; the second: the PID",
				Lesson: "Each caller must be limited only by its own context. Check whether the callers on n2 share one Ask, or " +
					"whether the first caller can cancel the start on n1.",
				Otherwise: "Each caller must wait until it has the PID or its own context is done, independently of the other " +
					"callers.",
				Read: "local-and-remote-lookups",
			}.If(err != nil))
		}
	})
}

func TestLocate_StartHasNoTimeout(t *testing.T) {
	story.Bubble(t, "A caller with a one-hour deadline gets an actor that takes 30 minutes to start.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1 := w.nodes[0]
		w.locate(n1, user2)
		w.start = func(cluster.Identity, int) (time.Duration, error) { return 30 * time.Minute, nil }
		c := w.call(n1, user1, time.Hour)
		story.Advance(30 * time.Minute)
		if pid, err := w.answer(c); err != nil || pid == nil {
			s.Fatal(story.Failure{
				Misconception: "long-enough-for-anybody",
				Happened:      "user/1 took 30 minutes to load its state. Its caller had a one-hour timeout.",
				Got:           fmt.Sprintf("after %v: %v, error %v", c.after, pid, err), Want: "after 30m0s: the PID",
				Lesson: "A start must continue for as long as it takes. Check whether your code adds a timeout of its own.",
				Read:   "timeouts-and-cancellation",
			})
		}
	})
}

func TestLocate_CancellationEndsOnlyTheWait(t *testing.T) {
	story.Bubble(t, "A canceled caller gets its context's error, and the start continues without it.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1 := w.nodes[0]
		w.locate(n1, user2)
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(10*time.Millisecond, cancel)
		s.Note("callers", "ask n1 for user/1, and cancel after 10ms")
		if _, err := n1.Locate(ctx, user1); !s.Is(err, context.Canceled) || !s.Is(err, actor.ErrNotDelivered) {
			s.Fatal(story.Failure{
				Misconception: "done-means-timeout",
				Happened:      "A caller canceled its context during the start.",
				Got:           err, Want: "an error matching context.Canceled and actor.ErrNotDelivered",
				Lesson:    "Wrap ctx.Err(), which reports why the context is done.",
				Otherwise: "The error of a caller that gives up must match both ctx.Err() and actor.ErrNotDelivered.",
				Read:      "timeouts-and-cancellation",
			}.If(errors.Is(err, context.DeadlineExceeded)))
		}
		story.Advance(time.Second)
		w.locate(n1, user1)
		w.once(user1, 1, story.Failure{Happened: "The only caller gave up during the start, and another arrived a second later.",
			Lesson: "Run the start with a context that no caller can cancel, and keep its result.", Read: "timeouts-and-cancellation"})
	})
}

// The race detector reports any access that a solution leaves unguarded.
func TestLocator_ConcurrentUse(t *testing.T) {
	story.Bubble(t, "Locate, Serve and Ended are safe for concurrent use.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1 := w.nodes[0]
		old := w.locate(n1, user2)
		w.start = func(cluster.Identity, int) (time.Duration, error) { return 0, nil }
		var callers sync.WaitGroup
		for range 20 {
			callers.Go(func() { _, _ = n1.Locate(t.Context(), user1) })
			callers.Go(func() { n1.Ended(user2, old) })
			callers.Go(func() { _, _ = n1.Serve(t.Context(), user1) })
		}
		w.settle()
		callers.Wait()
		w.once(user1, 1, story.Failure{
			Happened: "Forty goroutines looked up user/1.",
			Lesson:   "All callers must share one actor. Check that you read the table and add to it under one lock.",
			Read:     "sharing-a-start",
		})
	})
}

// The race detector reports any access that a solution leaves unguarded.
func TestLocator_ConcurrentFailures(t *testing.T) {
	story.Bubble(t, "Lookups are safe while starts fail, callers give up and actors end.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		n1 := w.nodes[0]
		old := w.locate(n1, user2)
		s.Untimed()
		const takes = 100 * time.Millisecond
		w.start = func(cluster.Identity, int) (time.Duration, error) { return takes, errors.New("out of memory") }
		ctx, cancel := context.WithTimeout(t.Context(), takes)
		defer cancel()
		var callers sync.WaitGroup
		for range 20 {
			callers.Go(func() { _, _ = n1.Locate(ctx, user1) })
			callers.Go(func() { _ = w.wait(t.Context(), takes); _, _ = n1.Locate(t.Context(), user2) })
			callers.Go(func() { _ = w.wait(t.Context(), takes); n1.Ended(user1, old) })
		}
		w.settle()
		callers.Wait()
		<-time.After(takes)
	})
}
