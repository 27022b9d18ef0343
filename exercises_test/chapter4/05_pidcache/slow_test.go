package pidcache_test

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	pidcache "github.com/protocluster/workshop/chapters/chapter4/05_pidcache"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// slow is a world whose lookups or replies are delayed. Canceling the context ends the
// delay.
type slow struct {
	*world
	lookupDelay, answer time.Duration
}

func (w *slow) Locate(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	if err := w.wait(ctx, w.lookupDelay, actor.ErrNotDelivered); err != nil {
		return nil, cmp.Or(w.enough(0), err) // ends a Request that ignores ctx
	}
	return at(1, id.String()), nil
}

func (w *slow) Deliver(ctx context.Context, _ *actor.PID, _ any) (any, error) {
	if err := w.wait(ctx, w.answer, actor.ErrUnknownOutcome); err != nil {
		return nil, err
	}
	return usualReply, nil
}

func TestRequest_WaitsForSlowReply(t *testing.T) {
	story.Bubble(t, "A caller with a one-hour deadline gets a reply that takes 30 minutes.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		began := time.Now()
		reply, err := pidcache.Request(ctx, w.cache, &slow{world: w, lookupDelay: 20 * time.Minute, answer: 10 * time.Minute}, user2, "ping")
		if err != nil || reply != usualReply {
			s.Fatal(story.Failure{
				Misconception: "a-time-limit-of-its-own",
				Happened:      "user/2 took 20 minutes to look up and 10 minutes to reply. The request had a one-hour timeout.",
				Got:           fmt.Sprintf("after %v: %v, error %v", time.Since(began), reply, err), Want: "after 30m0s: the reply",
				Lesson: "Only the caller knows how long a reply is worth waiting for. Use its context, and add no timeout of your own.",
				Read:   "deadlines",
			})
		}
	})
}

func TestRequest_SlowLookupDoesNotBlockOthers(t *testing.T) {
	story.Bubble(t, "A slow lookup of user/1 does not block a request to user/2.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		w.cache.Put(user2, at(2, "user/2"))
		w.cache.RemoveMember(at(1, "").Address)
		var caller sync.WaitGroup
		caller.Go(func() {
			_, _ = pidcache.Request(t.Context(), w.cache, &slow{world: w, lookupDelay: time.Second}, user1, "ping")
		})
		w.settle()
		s.Note("", "lookup of user/1 starts, and takes 1s")
		began, took := time.Now(), time.Duration(0)
		caller.Go(func() {
			_, _ = pidcache.Request(t.Context(), w.cache, w, user2, "ping")
			took = time.Since(began)
		})
		w.settle()
		if caller.Wait(); took > 0 {
			s.Fatal(story.Failure{
				Misconception: "looks-up-under-its-lock",
				Happened:      "The PID of user/2 was cached. A request to it arrived during a lookup of user/1.",
				Got:           fmt.Sprintf("a reply after %v", took), Want: "an immediate reply",
				Lesson: "If lookups are serialized, every request waits for the slowest member.",
				Read:   "cache-hits",
			})
		}
	})
}

func TestRequest_DeadlineOverridesRetryAfter(t *testing.T) {
	story.Bubble(t, "A request returns at its deadline even if RetryAfter is longer.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		w.deliver = func(int, *actor.PID) (any, error) {
			return nil, &actor.RejectedError{Reason: errStopped, RetryAfter: time.Minute}
		}
		began := time.Now()
		_, err := w.request(2 * time.Second)
		if took := time.Since(began); took != 2*time.Second || !s.Is(err, context.DeadlineExceeded) {
			s.Fatal(story.Failure{
				Misconception: "sleeps-as-told",
				Happened:      "n1 rejected the request with RetryAfter 1m. The request had a 2s timeout.",
				Got:           fmt.Sprintf("after %v: %v", took.Round(time.Millisecond), err), Want: "after 2s: an error matching context.DeadlineExceeded",
				Lesson:    "RetryAfter is the earliest useful time to retry. It doesn't extend the caller's deadline.",
				Otherwise: "Request must wait until the deadline, no longer, and then return an error that matches ctx.Err().",
				Read:      "deadlines",
			}.If(took >= time.Minute))
		}
	})
}

func TestRequest_BackoffStaysAtMaximum(t *testing.T) {
	story.Bubble(t, "Once the backoff reaches its maximum, it stays there.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		w.deliver = func(int, *actor.PID) (any, error) { return nil, errStopped }
		_, _ = w.request(maxDuration - time.Second)
		pauses := w.pauses(1)
		for i, pause := range pauses {
			if i < 10 || i == len(pauses)-1 || pause >= 50*time.Millisecond && pause <= 300*time.Millisecond {
				continue
			}
			f := story.Failure{
				Misconception: "doubles-for-ever",
				Happened:      "Every delivery to user/1 failed for a minute.",
				Got:           fmt.Sprintf("delay %d was %v", i+1, pause.Round(time.Microsecond)), Want: "delays of about 250ms until the deadline",
				Lesson: "The delay must stay at its maximum. Check that you stop doubling there: a duration that keeps doubling " +
					"overflows.",
				Read: "backoff-and-jitter",
			}
			if pause > 300*time.Millisecond && pause < time.Second { // the delay is capped, or it would be longer by now
				f.Misconception, f.Lesson = "", "The maximum applies to the whole delay, including its jitter."
			}
			if pause > time.Microsecond && pause < 50*time.Millisecond { // an overflow would give no delay at all
				f.Misconception, f.Want = "all-left-to-chance", "delays of 125ms to 250ms until the deadline"
				f.Lesson = "Jitter spreads retries out, and backoff limits their rate. Randomize only half of the delay, so that it can't drop to zero."
			}
			s.Fatal(f)
		}
	})
}

func TestRequest_ReturnsWhenCanceled(t *testing.T) {
	story.Bubble(t, "A canceled request returns immediately, whatever it is waiting for.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		w.deliver = func(int, *actor.PID) (any, error) {
			return nil, &actor.RejectedError{Reason: errStopped, RetryAfter: 10 * time.Second}
		}
		for i, r := range []pidcache.Router{&slow{world: w, lookupDelay: 10 * time.Second}, &slow{world: w, answer: 10 * time.Second}, w} {
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(time.Second, cancel)
			began := time.Now()
			if _, err := pidcache.Request(ctx, w.cache, r, user2, "ping"); err == nil || time.Since(began) != time.Second {
				s.Fatal(story.Failure{
					Misconception: "only-the-backoff-waits",
					Happened:      fmt.Sprintf("The caller canceled its context after 1s, during a slow %s.", []string{"lookup", "delivery", "backoff"}[i]),
					Got:           fmt.Sprintf("after %v: %v", time.Since(began), err), Want: "after 1s: an error",
					Lesson: "Pass ctx to Locate and Deliver, which can block too.",
					Otherwise: "Request must keep retrying until ctx is done, and then return an error at once, even during a " +
						"backoff.",
					Read: "deadlines",
				}.If(i < 2))
			}
		}
	})
}

func TestRequest_BacksOffAfterFailedLookup(t *testing.T) {
	story.Bubble(t, "RetryAfter also applies when it is the lookup that is rejected.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		w.cache.RemoveMember(at(1, "").Address)
		w.locate = func(int) (*actor.PID, error) {
			return nil, &actor.RejectedError{Reason: errStopped, RetryAfter: 2 * time.Second}
		}
		_, _ = w.request(3 * time.Second)
		if lookups := w.located - 1; lookups != 2 {
			s.Fatal(story.Failure{
				Misconception: "lookups-are-free",
				Happened:      "Every lookup was rejected with RetryAfter 2s. The request had a 3s timeout.",
				Got:           fmt.Sprint(lookups, " lookups"), Want: "2 lookups",
				Lesson:    "Back off after every failed attempt, whichever step failed.",
				Otherwise: "A rejected lookup must be retried like a rejected delivery, after RetryAfter plus the backoff.",
				Read:      "backoff-and-jitter",
			}.If(lookups > 2))
		}
	})
}
