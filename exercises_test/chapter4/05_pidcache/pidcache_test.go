package pidcache_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	pidcache "github.com/protocluster/workshop/chapters/chapter4/05_pidcache"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Start reading here. Three requests to user/1 must take 1 lookup and 3 deliveries.
func TestRequest_CacheHitSkipsLookup(t *testing.T) {
	story.Bubble(t, "Once the PID of user/1 is cached, a request needs no lookup.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.works("The first request failed, although the router returned no errors.")  // a cache miss
		w.works("The second request failed, although the router returned no errors.") // a hit
		w.works("The third request failed, although the router returned no errors.")  // a hit
		w.counts(1, 3, story.Failure{
			Misconception: "asks-each-time",
			Happened:      "Three requests were sent to user/1, which did not move.",
			Lesson: "Request must look up an identity once, and reuse the PID until a delivery fails. Check that it calls both " +
				"Get and Put.",
			Read: "cache-hits",
		})
	})
}

func TestCache_ReturnsLatestEntry(t *testing.T) {
	story.Bubble(t, "Get returns the latest PID stored for each identity.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		wrong := story.Failure{
			Lesson: "Get must return the PID of the latest Put for that identity, and false if there is none. Check that the key " +
				"includes both the kind and the name.",
			Read: "what-to-write",
		}
		has := func(id cluster.Identity, want *actor.PID) {
			t.Helper()
			if got, ok := w.cache.Get(id); !got.Equal(want) || ok != (want != nil) {
				wrong.Happened = fmt.Sprintf("Get(%s) did not return the PID from the latest Put.", id)
				wrong.Got, wrong.Want = fmt.Sprint(got, ", ", ok), fmt.Sprint(want, ", ", want != nil)
				s.Fatal(wrong)
			}
		}
		has(user1, at(1, "user/1"))
		has(user2, nil)
		for _, step := range []struct {
			id  cluster.Identity
			pid *actor.PID
		}{{user2, at(2, "user/2")}, {cart1, at(3, "cart/1")}, {user1, at(2, "user/1")}} {
			w.cache.Put(step.id, step.pid)
			s.Note("", "Put(%s, %s)", step.id, step.pid)
		}
		has(user1, at(2, "user/1"))
		has(user2, at(2, "user/2"))
		has(cart1, at(3, "cart/1"))
	})
}

func TestRequest_ReplacesStalePID(t *testing.T) {
	story.Bubble(t, "A request that hits a stale PID is retried at the actor's new location.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		s.Note("n1", "user/1 stops and is reactivated on n2")
		moving := &cluster.MovedError{ID: user1, Owner: cluster.Member{ID: "n2"}}
		w.locate = func(nth int) (*actor.PID, error) {
			if nth == 2 {
				return nil, moving // n1 knows about the move, but the caller doesn't yet
			}
			return at(2, "user/1"), nil
		}
		w.deliver = func(_ int, pid *actor.PID) (any, error) {
			if pid.Equal(at(1, "user/1")) {
				return nil, errStopped
			}
			return usualReply, nil
		}
		reply, err := w.request(defaultTimeout)
		dead := story.Failure{
			Misconception: "same-door-again",
			Happened:      "user/1 had stopped on n1 and was active on n2. The request had a 5s timeout.",
			Got:           fmt.Sprintf("%v, error %v; attempts at %s", reply, err, w.when(1)), Want: "the reply from n2",
			Lesson: "Request kept delivering to the old PID without another lookup. Check that it removes the PID after an error " +
				"that matches actor.ErrNotDelivered, and that RemoveIf removes an equal PID.",
			Otherwise: "After an error that matches actor.ErrNotDelivered, Request must remove the PID that failed, look up the " +
				"identity again, and cache the new PID.",
			Read: "stale-entries",
		}.If(w.located == 1 && len(w.attempts) > 2)
		if errors.Is(err, actor.ErrNotDelivered) && time.Since(w.began) == 0 {
			dead.Misconception = ""
			dead.Lesson = "Request returned this error without retrying, although it matches actor.ErrNotDelivered. Check that " +
				"you retry after both Locate and Deliver, and that you test with errors.Is: == misses an error that wraps it."
		}
		if err != nil || reply != usualReply {
			s.Fatal(dead)
		}
		dead.Got, dead.Want = nil, nil
		w.counts(3, 3, dead)
		if pid, _ := w.cache.Get(user1); !pid.Equal(at(2, "user/1")) {
			dead.Got, dead.Want = pid, "the PID on n2"
			s.Fatal(dead)
		}
	})
}

func TestRemoveIf_KeepsNewerEntry(t *testing.T) {
	story.Bubble(t, "RemoveIf with a stale PID keeps the newer entry.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		w.cache.Put(user1, at(2, "user/1"))
		s.Note("", "Put(user/1, n2)")
		w.cache.RemoveIf(user1, at(1, "user/1"))
		s.Note("", "RemoveIf(user/1, n1)")
		if pid, ok := w.cache.Get(user1); !ok {
			s.Fatal(story.Failure{
				Misconception: "removes-by-identity",
				Happened:      "The cache had user/1 on n2. Then RemoveIf was called with its old PID on n1.",
				Got:           fmt.Sprint(pid, ", ", ok), Want: at(2, "user/1"),
				Lesson: "Many requests used the old PID, and they fail at different times. Each must remove only the PID that it tried.",
				Read:   "conditional-invalidation",
			})
		}
		w.cache.RemoveIf(user1, at(2, "user/1#old"))
		s.Note("", "RemoveIf(user/1, an older actor on n2)")
		if pid, ok := w.cache.Get(user1); !ok {
			s.Fatal(story.Failure{
				Misconception: "an-actor-is-its-member",
				Happened:      "user/1 was reactivated on the same member. Then RemoveIf was called with the PID of the previous activation.",
				Got:           fmt.Sprint(pid, ", ", ok), Want: at(2, "user/1"),
				Lesson: "RemoveIf must keep an entry with another PID. Successive activations can run on the same member, so check " +
					"that it compares the whole PID.",
				Read: "conditional-invalidation",
			})
		}
		w.cache.RemoveIf(user2, at(2, "user/1"))
		w.cache.RemoveIf(user1, at(2, "user/1"))
		s.Note("", "RemoveIf(user/1, n2)")
		if pid, ok := w.cache.Get(user1); ok {
			s.Fatal(story.Failure{
				Misconception: "compares-pointers",
				Happened:      "The cache had user/1 on n2, and RemoveIf was called with an equal PID.",
				Got:           fmt.Sprint(pid, ", ", ok), Want: "no entry",
				Lesson: "RemoveIf must remove an entry that equals pid. Check that you compare with Equal, because different " +
					"pointers can refer to the same actor.",
				Read: "conditional-invalidation",
			})
		}
	})
}

func TestRequest_TwoCallersHitSameStalePID(t *testing.T) {
	story.Bubble(t, "When two callers hit the same stale PID, only the first does a new lookup.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		s.Note("n1", "user/1 stops and is reactivated on n2")
		w.locate = func(int) (*actor.PID, error) { return at(2, "user/1"), nil }
		w.deliver = func(nth int, pid *actor.PID) (any, error) {
			if !pid.Equal(at(1, "user/1")) {
				return usualReply, nil
			}
			<-time.After(time.Duration(nth-1) * time.Second) // the errors arrive after 1s and 2s
			return nil, errStopped
		}
		var callers sync.WaitGroup
		failed := make([]error, 2)
		for i := range failed {
			callers.Go(func() { _, failed[i] = w.request(defaultTimeout) })
		}
		callers.Wait()
		s.Need(errors.Join(failed...), story.Failure{Happened: "Two requests hit a stale PID on n1. user/1 was active on n2.", Lesson: "Both requests have enough time to retry.", Read: "stale-entries"})
		w.counts(2, 5, story.Failure{
			Misconception: "removes-by-identity",
			Happened:      "Two requests went to n1, where user/1 had stopped. The first failed after 1s and the second after 2s.",
			Lesson:        "By the time the second request fails, the first has cached the PID on n2. The second must invalidate only the PID on n1.",
			Read:          "conditional-invalidation",
		})
	})
}

func TestRemoveMember_KeepsOtherMembers(t *testing.T) {
	story.Bubble(t, "RemoveMember removes all of that member's entries, and no others.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		w.cache.Put(cart1, at(1, "cart/1"))
		for member := 10; member < 20; member++ { // these addresses have 10.0.0.1 as a prefix
			id := cluster.NewClusterIdentity("user", fmt.Sprint(member))
			w.cache.Put(id, at(member, id.String()))
		}
		neighbor := cluster.NewClusterIdentity("user", "neighbor")
		w.cache.Put(neighbor, actor.NewPID("10.0.0.1:8091", "user/neighbor"))
		w.cache.RemoveMember("10.0.0.1:8090")
		s.Note("", "RemoveMember(10.0.0.1:8090)")
		_, one := w.cache.Get(user1)
		_, two := w.cache.Get(cart1)
		left := 0
		for member := 10; member < 20; member++ {
			if _, ok := w.cache.Get(cluster.NewClusterIdentity("user", fmt.Sprint(member))); ok {
				left++
			}
		}
		if one || two || left != 10 {
			s.Fatal(story.Failure{
				Misconception: "empties-the-cache",
				Happened:      "n1, which hosted user/1 and cart/1, left. Ten other actors are on ten other members.",
				Got:           fmt.Sprintf("user/1 cached: %v, cart/1 cached: %v, %d others cached", one, two, left), Want: "false, false, 10 others",
				Lesson: "Every entry you remove costs a lookup. Clearing the whole cache causes a burst of lookups " +
					"just when the cluster has lost a member.",
				Otherwise: "RemoveMember must remove every entry with that address, and keep all others.",
				Read:      "when-a-member-leaves",
			}.If(left == 0))
		}
		if _, ok := w.cache.Get(neighbor); !ok {
			s.Fatal(story.Failure{
				Misconception: "a-member-is-a-machine",
				Happened:      "The member at 10.0.0.1:8090 left, and an entry for 10.0.0.1:8091 was removed.",
				Lesson:        "Two members can run on one machine, on different ports. Compare the whole address.", Read: "when-a-member-leaves",
			})
		}
		w.cache.RemoveMember("10.0.0.1:809")
		s.Note("", "RemoveMember(10.0.0.1:809)")
		if _, ok := w.cache.Get(neighbor); !ok {
			s.Fatal(story.Failure{
				Happened: "The member at 10.0.0.1:809 left, and an entry for 10.0.0.1:8091 was removed.",
				Lesson:   "Ports 809 and 8091 are different, although one is a prefix of the other. Compare the whole address.", Read: "when-a-member-leaves",
			})
		}
	})
}

func TestRequest_RetriesThroughOutage(t *testing.T) {
	story.Bubble(t, "A request with enough time left survives a temporary outage.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		away := time.Now().Add(3 * time.Second)
		s.Note("n1", "is unavailable for 3s")
		w.deliver = func(int, *actor.PID) (any, error) {
			if time.Now().Before(away) {
				return nil, errStopped
			}
			return usualReply, nil
		}
		began := time.Now()
		reply, err := w.bounded(defaultTimeout)
		w.early(err, time.Since(began), defaultTimeout)
		if err != nil || reply != usualReply {
			s.Fatal(story.Failure{
				Happened: "n1 was unavailable for 3s. The request had a 5s timeout.",
				Got:      fmt.Sprintf("%v, after attempts at %s", err, w.when(1)), Want: "the reply, soon after 3s",
				Lesson: "Request must keep retrying, and succeed soon after the member recovers. Check which errors it retries, " +
					"and that the backoff has a maximum.",
				Read: "backoff-and-jitter",
			})
		}
	})
}

func TestRequest_ReturnsAtDeadline(t *testing.T) {
	story.Bubble(t, "A request that keeps failing returns at its deadline, with the cause.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		w.deliver = func(nth int, _ *actor.PID) (any, error) {
			if nth == 2 {
				return nil, actor.ErrMailboxFull
			}
			return nil, errStopped
		}
		began := time.Now()
		_, err := w.bounded(2 * time.Second)
		took := time.Since(began)
		w.early(err, took, 2*time.Second)
		if took != 2*time.Second || errors.Is(err, errTooLong) || !s.Is(err, context.DeadlineExceeded) || !s.Is(err, actor.ErrStopped) {
			s.Fatal(story.Failure{
				Misconception: "retries-for-ever",
				Happened:      "user/1 first had a full mailbox, and then was stopped. The request had a 2s timeout.",
				Got:           fmt.Sprintf("after %v: %v", took.Round(time.Millisecond), err), Want: "after 2s: an error matching both context.DeadlineExceeded and actor.ErrStopped",
				Lesson: "The caller has no use for a reply after its deadline. Watch the context while you back off, and wrap the last attempt's error.",
				Otherwise: "Request must retry until the deadline, and then return an error that wraps both ctx.Err() and the last " +
					"attempt's error.",
				Read: "deadlines",
			}.If(took > 3*time.Second))
		}
	})
}

func TestRequest_BacksOff(t *testing.T) {
	story.Bubble(t, "Retries back off exponentially.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		w.deliver = func(int, *actor.PID) (any, error) { return nil, errStopped }
		began := time.Now()
		_, err := w.bounded(defaultTimeout)
		_ = s.Did("Request(user/1), which is stopped", err)
		w.early(err, time.Since(began), defaultTimeout)
		pauses := w.pauses(1)
		first, longest := time.Duration(0), time.Duration(0)
		if len(pauses) > 0 {
			first, longest = pauses[0], slices.Max(pauses)
		}
		if attempts := len(pauses) + 1; attempts < 10 || attempts > 60 || first > 50*time.Millisecond || longest < 4*first || longest > 300*time.Millisecond {
			s.Fatal(story.Failure{
				Misconception: "no-pause",
				Happened:      "Every delivery to user/1 failed for 5s.",
				Got:           fmt.Sprintf("%d attempts, first delay %v, longest delay %v", attempts, first.Round(time.Microsecond), longest.Round(time.Microsecond)),
				Want:          "10 to 60 attempts, first delay at most 50ms, longest at least four times that and at most 300ms",
				Lesson: "Immediate retries make an overload worse, and long delays waste time after a brief " +
					"failure. Start with a short delay and increase it.",
				Otherwise: "Request must keep retrying until the deadline, with a delay that starts small and grows to about 250ms.",
				Read:      "backoff-and-jitter",
			}.If(attempts > 60))
		}
	})
}

func TestRequest_BackoffHasJitter(t *testing.T) {
	story.Bubble(t, "A hundred requests that fail together do not retry together.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		w.deliver = func(nth int, _ *actor.PID) (any, error) {
			if nth <= 101 {
				return nil, errStopped
			}
			return usualReply, nil
		}
		var callers sync.WaitGroup
		for range 100 {
			callers.Go(func() { _, _ = w.request(defaultTimeout) })
		}
		callers.Wait()
		instants := make(map[time.Duration]int)
		for _, at := range w.attempts[min(101, len(w.attempts)):] {
			instants[at]++
		}
		together := 0
		for _, n := range instants {
			together = max(together, n)
		}
		if again := len(w.attempts) - 101; again != 100 || together > 50 {
			s.Fatal(story.Failure{
				Misconception: "in-step",
				Happened:      "A hundred requests failed at the same instant, because their member was gone.",
				Got:           fmt.Sprintf("%d retries, %d of them at the same instant", again, together), Want: "100 retries, spread over time",
				Lesson: "Callers that fail together and back off for the same time also retry together, which " +
					"recreates the overload (a thundering herd). Add random jitter to the backoff.",
				Otherwise: "Each of the requests must retry, after a random delay.",
				Read:      "backoff-and-jitter",
			}.If(together > 50))
		}
	})
}

func TestRequest_HonorsRetryAfter(t *testing.T) {
	story.Bubble(t, "A request rejected with RetryAfter 2s is not retried sooner.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		busy := &actor.RejectedError{Reason: fmt.Errorf("%w: the lease of n1 has not expired", actor.ErrNotDelivered), RetryAfter: 2 * time.Second}
		s.Note("n2", "rejects requests for 2s")
		w.deliver = func(nth int, _ *actor.PID) (any, error) {
			if nth == 2 {
				return nil, fmt.Errorf("from n2: %w", busy)
			}
			return usualReply, nil
		}
		reply, err := w.request(defaultTimeout)
		pauses := w.pauses(1)
		if len(pauses) == 1 && pauses[0] < 2*time.Second {
			s.Note("n2", "rejects for 2s, with an error that isn't wrapped")
			w.deliver = func(nth int, _ *actor.PID) (any, error) {
				if nth == 4 {
					return nil, busy
				}
				return usualReply, nil
			}
			_, _ = w.request(defaultTimeout) // only the delay matters
			if bare := w.pauses(3); len(bare) == 1 && bare[0] >= 2*time.Second {
				s.Fatal(story.Failure{
					Misconception: "errors-are-never-wrapped",
					Happened:      "Request honors the RetryAfter of a bare *actor.RejectedError, but not of one that is wrapped in another error.",
					Got:           fmt.Sprintf("a delay of %v after the wrapped error", pauses[0]), Want: "just over 2s",
					Lesson: "A type assertion or a type switch sees only the outermost error. errors.AsType also searches the errors that it wraps.",
					Read:   "backoff-and-jitter",
				})
			}
		}
		if err != nil || reply != usualReply || len(pauses) != 1 || pauses[0] < 2*time.Second || pauses[0] > 2500*time.Millisecond {
			s.Fatal(story.Failure{
				Misconception: "asks-again-too-soon",
				Happened:      "n2 rejected the request with RetryAfter 2s.",
				Got:           fmt.Sprintf("%v, error %v, after delays of %v", reply, err, pauses), Want: "the reply, after one delay of just over 2s",
				Lesson: "RetryAfter is the earliest time at which a retry can succeed, for example because a lease " +
					"expires then. Earlier retries only add load.",
				Otherwise: "After a rejection, Request must wait for RetryAfter plus its backoff, and then retry.",
				Read:      "backoff-and-jitter",
			}.If(len(pauses) > 0 && pauses[0] < 2*time.Second))
		}
		s.Note("n2", "rejects again, without a RetryAfter")
		w.deliver = func(nth int, _ *actor.PID) (any, error) {
			if nth == 4 {
				return nil, &actor.RejectedError{Reason: actor.ErrNotDelivered}
			}
			return usualReply, nil
		}
		reply, err = w.request(defaultTimeout)
		if pauses := w.pauses(3); err != nil || reply != usualReply || len(pauses) != 1 || pauses[0] < time.Millisecond {
			s.Fatal(story.Failure{
				Misconception: "told-nothing-it-waits-for-nothing",
				Happened:      "n2 rejected the request with RetryAfter 0.",
				Got:           fmt.Sprintf("%v, error %v, after delays of %v", reply, err, pauses), Want: "the reply, after one delay of a few milliseconds",
				Lesson: "A RetryAfter of zero means that the member has no estimate. Add RetryAfter to your backoff " +
					"instead of replacing the backoff with it.",
				Otherwise: "After a rejection, Request must wait for RetryAfter plus its backoff, and then retry.",
				Read:      "backoff-and-jitter",
			}.If(len(pauses) > 0 && pauses[0] == 0))
		}
	})
}

func TestRequest_RetryAfterHasJitter(t *testing.T) {
	story.Bubble(t, "A hundred requests that get the same RetryAfter do not retry together.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		const callers, retryAfter = 100, 2 * time.Second
		w.deliver = func(nth int, _ *actor.PID) (any, error) {
			if nth <= 1+callers {
				return nil, &actor.RejectedError{Reason: actor.ErrNotDelivered, RetryAfter: retryAfter}
			}
			return usualReply, nil
		}
		var all sync.WaitGroup
		for range callers {
			all.Go(func() { _, _ = w.request(defaultTimeout) })
		}
		all.Wait()
		instants, together := make(map[time.Duration]int), 0
		for _, at := range w.attempts[min(1+callers, len(w.attempts)):] {
			instants[at]++
			together = max(together, instants[at])
		}
		if together > callers/2 {
			s.Fatal(story.Failure{
				Misconception: "retry-after-is-the-delay",
				Happened:      "A hundred requests were rejected at the same instant, each with RetryAfter 2s.",
				Got:           fmt.Sprintf("%d retries at the same instant", together), Want: "retries spread over time, after 2s",
				Lesson:    "RetryAfter is the same for every caller. If they all wait exactly that long, they return as a thundering herd.",
				Otherwise: "Each request must retry after RetryAfter plus a backoff with jitter.",
				Read:      "backoff-and-jitter",
			}.If(instants[w.attempts[1]+retryAfter] == together))
		}
	})
}

func TestRequest_DoesNotRetryUnknownOutcome(t *testing.T) {
	story.Bubble(t, "A request with an unknown outcome is not retried.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		s.Note("", "sends a debit to user/1")
		w.deliver = func(nth int, _ *actor.PID) (any, error) {
			if nth == 2 {
				s.Note("n1", "debits 10 from user/1; the reply is lost")
				return nil, errUnknown
			}
			return usualReply, nil
		}
		_, err := w.request(defaultTimeout)
		wrong := story.Failure{
			Misconception: "retries-the-unknown",
			Happened:      "The message was delivered, but no reply arrived.",
			Got:           fmt.Sprintf("%d deliveries, error %v", len(w.attempts)-1, err), Want: "1 delivery, and an error matching actor.ErrUnknownOutcome",
			Lesson: "A retry could execute the message twice. Only the caller knows whether it is idempotent, so return the error.",
			Otherwise: "After an unknown outcome, Request must return an error that matches actor.ErrUnknownOutcome, without " +
				"retrying.",
			Read: "which-errors-to-retry",
		}.If(len(w.attempts) > 2)
		if !s.Is(err, actor.ErrUnknownOutcome) || len(w.attempts) != 2 {
			s.Fatal(wrong)
		}
		w.works("The next request failed, although the router had recovered.")
		w.counts(2, 3, story.Failure{
			Happened: "A reply from n1 was lost. Later, another request was sent.",
			Lesson:   "A member that doesn't reply may have crashed. Invalidate the PID after an unknown outcome too.",
			Read:     "which-errors-to-retry",
		})
	})
}

func TestRequest_ReturnsActorError(t *testing.T) {
	story.Bubble(t, "An error returned by the actor counts as a reply.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		w.deliver = func(int, *actor.PID) (any, error) { return nil, errOwn }
		reply, err := w.request(defaultTimeout)
		_ = s.Did("Request(user/1), which is frozen", err)
		if !s.Is(err, errOwn.Err) || reply != nil {
			s.Fatal(story.Failure{Happened: "The actor replied with an error.", Got: fmt.Sprint(reply, ", ", err), Want: errOwn, Lesson: "Return the actor's error to the caller.", Read: "which-errors-to-retry"})
		}
		w.deliver = func(int, *actor.PID) (any, error) { return usualReply, nil }
		w.works("A request failed after the account was unfrozen.")
		w.counts(1, 3, story.Failure{
			Misconception: "an-answer-is-a-failure",
			Happened:      "user/1 replied to one of three requests with an error.",
			Lesson:        "The actor replied, so its PID is valid. There is no need to look it up again or to retry.",
			Read:          "which-errors-to-retry",
		})
		refused := errors.New("cluster: kind is not registered")
		w.cache.RemoveMember("10.0.0.1:8090")
		w.locate = func(int) (*actor.PID, error) { return nil, refused }
		began := time.Now()
		if _, err := w.request(defaultTimeout); !s.Is(err, refused) || time.Since(began) > 0 {
			s.Fatal(story.Failure{Happened: "Locate returned an error that does not match actor.ErrNotDelivered.", Got: err, Want: refused, Lesson: "If a retry can't help, return the error immediately.", Read: "which-errors-to-retry"})
		}
	})
}

// The race detector reports any access that a solution leaves unguarded.
func TestCache_ConcurrentUse(t *testing.T) {
	story.Bubble(t, "A Cache is safe for concurrent use.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		var callers sync.WaitGroup
		for range 50 {
			callers.Go(func() { w.cache.Put(user2, at(2, "user/2")) })
			callers.Go(func() { w.cache.Get(user2) })
			callers.Go(func() { w.cache.RemoveIf(user2, at(2, "user/2")) })
			callers.Go(func() { w.cache.RemoveMember(at(2, "").Address) })
		}
		s.Settle(story.Failure{Happened: "A goroutine is blocked on the cache's mutex.", Lesson: "Unlock on every path.", Read: "what-to-write"})
		callers.Wait()
		if _, ok := w.cache.Get(user1); !ok {
			s.Fatal(story.Failure{Happened: "The entry for user/1 was lost while other goroutines changed the entry for user/2.",
				Lesson: "Make each method atomic.", Read: "what-to-write"})
		}
	})
}

// Limitation: an entry may already be stale when it is stored.
func TestLimitation_LateLookupCachesStalePID(t *testing.T) {
	story.Seeds(t, 10, "A lookup that is in flight when a member leaves can put a stale PID back in the cache.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		departed := 1 + rng.IntN(3)
		w.cache.RemoveMember(at(1, "").Address)
		w.locate = func(int) (*actor.PID, error) {
			s.Note("", "lookup of user/1 finds it on n%d", departed)
			_ = w.wait(t.Context(), time.Duration(10+rng.IntN(90))*time.Millisecond, nil)
			return at(departed, "user/1"), nil
		}
		var caller sync.WaitGroup
		caller.Go(func() { _, _ = w.request(defaultTimeout) })
		story.Advance(time.Millisecond)
		s.Note("", "n%d leaves: RemoveMember", departed)
		go w.cache.RemoveMember(at(departed, "").Address)
		w.settle()
		caller.Wait()
		if pid, ok := w.cache.Get(user1); ok {
			s.Note("", "the cache has the stale PID %v", pid)
		} else {
			s.Note("", "your cache discarded the late result")
		}

	})
}

var _ pidcache.Router = (*world)(nil)

// The race detector reports any access that a solution leaves unguarded.
func TestRequest_ConcurrentRetries(t *testing.T) {
	story.Bubble(t, "Requests that share a cache can retry at the same time.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.works("Request failed, although the router returned no errors.")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		var callers sync.WaitGroup
		for range 20 {
			callers.Go(func() { _, _ = pidcache.Request(ctx, w.cache, &moving{}, user2, "ping") })
		}
		callers.Wait()
	})
}
