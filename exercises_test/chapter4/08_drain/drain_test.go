package drain_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Start reading here. A member hosts user/1. Cordoning the member takes 1s, and stopping user/1 takes 2s.
func TestDrain_WithdrawsAfterItsActorStops(t *testing.T) {
	story.Bubble(t, "The member withdraws once it is cordoned and user/1 has stopped.", func(t *testing.T, s *story.Story) {
		m := newMember(s, user(1))
		m.takes["Cordon"] = time.Second
		m.takes["Stop user/1"] = 2 * time.Second

		drained(t.Context(), m) // calls your Drain

		if began := m.one("Withdraw", "").from; began < 3*time.Second {
			s.Fatal(story.Failure{Happened: "Withdraw began too early.", Got: began, Want: "not before 3s", Read: "the-steps"})
		}
	})
}

func TestAdmit_RejectsDuringDrain(t *testing.T) {
	story.Bubble(t, "As soon as Drain is called, Admit rejects new activations with a retryable error.", func(t *testing.T, s *story.Story) {
		m := newMember(s, user(1))
		m.takes["Cordon"] = 2 * time.Second
		m.releaseOnCleanup(t)
		d := admitting(m)
		var drains sync.WaitGroup
		var err error
		s.Note("", "calls Drain")
		drains.Go(func() { err = d.Drain(t.Context()) })
		for _, when := range []string{"the member is being cordoned", "the drain has finished"} {
			testkit.Advance(time.Second)
			answer := make(chan error, 1)
			go func() { answer <- s.Did("Admit(user/2)", d.Admit(user(2))) }()
			s.Settle(locked("Admit was called for user/2 during a drain."))
			if got := <-answer; !s.Is(got, actor.ErrNotDelivered) {
				if when == "the drain has finished" {
					drains.Wait()
				}
				s.Need(notImplemented(got, err), story.Failure{Read: "rejecting-new-activations"})
				s.Fatal(story.Failure{
					Misconception: "everybody-is-welcome",
					Happened:      "Drain was called, and " + when + ". Then Admit was called for user/2.",
					Got:           fmt.Sprint("error ", got), Want: "an error matching actor.ErrNotDelivered",
					Lesson: "An actor that starts now would have to stop again right away. A retryable error lets the " +
						"caller start it on another member.",
					Otherwise: "Admit failed with another error. During a drain, its error must match actor.ErrNotDelivered.",
					Read:      "rejecting-new-activations",
				}.If(got == nil))
			}
			testkit.Advance(2 * time.Second)
		}
	})
}

// notImplemented returns the first of errs that comes from a stub, or nil.
func notImplemented(errs ...error) error {
	for _, err := range errs {
		if _, stub := errors.AsType[*todo.UnwrittenError](err); stub {
			return err
		}
	}
	return nil
}

func TestDrain_RunsStepsInOrder(t *testing.T) {
	story.Bubble(t, "Drain cordons the member, then stops its activations, then withdraws it.", func(t *testing.T, s *story.Story) {
		m := newMember(s, user(1), user(2), user(3))
		m.takes["Cordon"], m.takes["Withdraw"] = 500*time.Millisecond, 100*time.Millisecond
		for n := range 3 {
			m.takes["Stop "+user(n+1).String()] = time.Duration(n+1) * 300 * time.Millisecond
		}
		drained(t.Context(), m)
		cordon, withdraw := m.one("Cordon", ""), m.one("Withdraw", "")
		for n := range 3 {
			stop := m.one("Stop "+user(n+1).String(), "")
			if stop.from < cordon.to {
				s.Fatal(story.Failure{
					Misconception: "the-view-comes-last",
					Happened:      fmt.Sprintf("%s started at %v, before the other members knew that this one is leaving.", stop.what, stop.from),
					Got:           fmt.Sprint("Cordon returned at ", cordon.to), Want: "Cordon returns before any Stop starts",
					Lesson: "Until Cordon returns, the other members keep sending messages here, to actors that would no longer exist.", Read: "the-steps",
				})
			}
			if withdraw.from < stop.to {
				s.Fatal(story.Failure{
					Misconception: "gone-before-it-is-empty",
					Happened:      fmt.Sprintf("Withdraw started at %v, but %s didn't return until %v.", withdraw.from, stop.what, stop.to),
					Lesson:        "Once a member is out of the view, the others may activate its identities. This one was still active here.", Read: "the-steps",
				})
			}
		}
	})
}

func TestDrain_StopsConcurrently(t *testing.T) {
	story.Bubble(t, "Drain stops all activations concurrently.", func(t *testing.T, s *story.Story) {
		m := newMember(s)
		for n := range 500 {
			for _, id := range []cluster.Identity{user(n), {Kind: "order", Identity: fmt.Sprint(n)}} {
				m.active = append(m.active, id)
				m.takes["Stop "+id.String()] = time.Second
			}
		}
		begin := time.Now()
		drained(t.Context(), m)
		m.one("Stop user/7", "")
		m.one("Stop order/7", "")
		if took := time.Since(begin); took > time.Second {
			s.Fatal(story.Failure{
				Misconception: "one-after-another",
				Happened:      "A thousand activations each take one second to stop.",
				Got:           took, Want: time.Second,
				Lesson: "The stops must run concurrently, so that together they take as long as the slowest one.",
				Read:   "the-steps",
			})
		}
	})
}

func TestDrain_StopsLateActivations(t *testing.T) {
	story.Bubble(t, "An activation that was admitted earlier but starts during the drain is stopped too.", func(t *testing.T, s *story.Story) {
		m := newMember(s, user(1))
		for n := 1; n <= 3; n++ {
			m.takes["Stop "+user(n).String()] = time.Second
		}
		m.late[user(2)], m.late[user(3)] = 300*time.Millisecond, 1300*time.Millisecond
		drained(t.Context(), m)
		withdraw := m.one("Withdraw", "")
		for n := 1; n <= 3; n++ {
			if stop := m.one("Stop "+user(n).String(), "looks-once"); withdraw.from < stop.to {
				s.Fatal(story.Failure{
					Misconception: "gone-before-it-is-empty", Happened: fmt.Sprintf("Withdraw started before %s had returned.", stop.what),
					Lesson: "A member must have no activations left when it withdraws.", Read: "the-steps",
				})
			}
		}
	})
}

func TestDrain_ContinuesAfterErrors(t *testing.T) {
	story.Bubble(t, "Drain runs every step and returns every error, even if steps fail or the context is canceled.", func(t *testing.T, s *story.Story) {
		drained(t.Context(), newMember(s, user(1)))
		cordon, stop1, stop2, withdraw := errors.New("no view"), errors.New("stuck"), errors.New("panicked"), errors.New("no store")
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		for range 20 { // select picks a ready case at random
			for _, ctx := range []context.Context{t.Context(), ended} {
				m := newMember(s, user(1), user(2), user(3))
				m.fails = map[string]error{"Cordon": cordon, "Stop user/1": stop1, "Stop user/2": stop2, "Withdraw": withdraw}
				err := m.drain(ctx)
				for _, what := range []string{"Cordon", "Stop user/1", "Stop user/2", "Stop user/3", "Withdraw"} {
					m.one(what, "the-first-error-is-the-end")
				}
				m.contains(err, cordon, stop1, stop2, withdraw)
			}
		}
	})
}

func TestDrain_SharesDeadlineBetweenSteps(t *testing.T) {
	story.Bubble(t, "Drain returns by its deadline, and a step that hangs leaves time for the later steps.", func(t *testing.T, s *story.Story) {
		for _, limit := range []time.Duration{10 * time.Second, time.Second, 10 * time.Minute} {
			misconception := "the-deadline-is-for-each"
			if limit != 10*time.Second {
				misconception = "a-constant-for-each-step"
			}
			for _, hanging := range []string{"", "Cordon", "Stop user/1", "Withdraw"} {
				hangs(t, s, limit, hanging, misconception)
			}
		}
	})
}

// hangs drains a member on which the step named by hanging, if any, never finishes. The
// other steps take 60% of limit.
func hangs(t *testing.T, s *story.Story, limit time.Duration, hanging, misconception string) {
	t.Helper()
	m := newMember(s, user(1), user(2))
	m.takes["Cordon"], m.takes["Stop user/2"] = limit/5, limit*2/5
	if hanging != "" {
		m.takes[hanging] = 100 * limit
	}
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	begin := time.Now()
	s.Note("", "the timeout is %v, and %q will hang", limit, hanging)
	err := m.drain(ctx)
	cancel()
	if took := time.Since(begin); took > limit {
		s.Fatal(story.Failure{
			Happened: fmt.Sprintf("%s hangs until its context is done.", hanging), Got: took, Want: fmt.Sprint(limit, " at most"),
			Lesson: "The process is killed at the deadline, so Drain must return by then.", Read: "sharing-the-deadline",
		})
	}
	s.Need(notImplemented(err), story.Failure{Read: "sharing-the-deadline"})
	if errors.Is(err, context.DeadlineExceeded) != (hanging != "") {
		s.Fatal(story.Failure{
			Misconception: "the-first-error-is-the-end",
			Happened:      fmt.Sprintf("The hanging step is %q. Of the %v available, Cordon takes %v and stopping user/2 takes %v.", hanging, limit, limit/5, limit*2/5),
			Got:           err, Want: "context.DeadlineExceeded if and only if a step hangs",
			Lesson:    "A step may use time that earlier steps didn't need. If a step does time out, return its error.",
			Otherwise: "Every step had enough time if it could use what the earlier steps left, so Drain must return nil.",
			Read:      "sharing-the-deadline",
		}.If(hanging != ""))
	}
	for _, what := range []string{"Cordon", "Stop user/1", "Stop user/2", "Withdraw"} {
		if st := m.one(what, "the-first-error-is-the-end"); !st.live {
			s.Fatal(story.Failure{
				Misconception: misconception,
				Happened:      fmt.Sprintf("%s hung, so %s started at %v with a context that had already expired.", hanging, what, st.from),
				Got:           "0s", Want: fmt.Sprintf("a share of the %v for each step", limit),
				Lesson: "A step with an expired context can't do anything. Give the earlier steps a fraction of the " +
					"remaining time, whether that is a second or ten minutes.", Read: "sharing-the-deadline",
			})
		}
	}
}

func TestDrain_LateActivationsGetTimeToStop(t *testing.T) {
	story.Bubble(t, "An activation that appears after the other stops have timed out still gets time to finish.", func(t *testing.T, s *story.Story) {
		const limit = 16 * time.Second
		m := newMember(s, user(1))
		m.takes["Stop user/1"], m.takes["Stop user/2"] = 100*limit, limit/16
		m.after[user(1)] = user(2)
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		err := m.drain(ctx)
		s.Need(notImplemented(err), story.Failure{Read: "sharing-the-deadline"})
		late, withdraw := m.one("Stop user/2", "looks-once"), m.one("Withdraw", "")
		if took := late.to - late.from; took < limit/16 || !withdraw.live {
			s.Fatal(story.Failure{
				Misconception: "the-late-have-no-time",
				Happened:      fmt.Sprintf("user/1 hung until its context expired at %v. Then user/2 appeared, and needs %v to finish its work.", late.from, limit/16),
				Got:           fmt.Sprintf("%v for user/2; Withdraw had time left: %v", took, withdraw.live), Want: fmt.Sprintf("a share of the remaining %v for each", limit-late.from),
				Lesson:    "user/2 was admitted like any other activation. Give each round of stops a new timeout.",
				Otherwise: "An activation that appears late must be stopped with its share of the time that remains.",
				Read:      "sharing-the-deadline",
			}.If(!late.live))
		}
	})
}

func TestDrain_GivesEachStepItsShare(t *testing.T) {
	story.Bubble(t, "Cordon gets a quarter of the time, each round of stops three quarters of what remains, and Withdraw the rest.", func(t *testing.T, s *story.Story) {
		m := newMember(s, user(1))
		m.after[user(1)] = user(2)
		steps, shares := []string{"Cordon", "Stop user/1", "Stop user/2", "Withdraw"}, []time.Duration{16, 36, 9, 3}
		for _, what := range steps {
			m.takes[what] = time.Hour
		}
		ctx, cancel := context.WithTimeout(t.Context(), 64*time.Second)
		defer cancel()
		_ = m.drain(ctx)
		for i, what := range steps {
			if st, want := m.one(what, ""), shares[i]*time.Second; (st.to - st.from).Round(time.Second/10) != want {
				s.Fatal(story.Failure{Misconception: "any-share-will-do", Happened: fmt.Sprintf("Drain had 64s, and every step hung. %s started at %v.", what, st.from),
					Got: st.to - st.from, Want: want, Lesson: "Most of the time belongs to the activations, which have work to finish.", Read: "sharing-the-deadline"})
			}
		}
	})
}

func TestDrain_HasNoDefaultTimeout(t *testing.T) {
	story.Bubble(t, "Without a deadline, no step is cut short.", func(t *testing.T, s *story.Story) {
		m := newMember(s, user(1))
		for _, what := range []string{"Cordon", "Stop user/1", "Withdraw"} {
			m.takes[what] = 2 * time.Minute
		}
		err := m.drain(t.Context())
		s.Need(err, story.Failure{
			Misconception: "nobody-waits-for-ever",
			Happened:      "Each step took two minutes, and the context passed to Drain had no deadline.",
			Lesson:        "The caller decides how long a drain may take. If it sets no deadline, don't add one.", Read: "sharing-the-deadline",
		})
	})
}

func TestDrain_IsIdempotent(t *testing.T) {
	story.Bubble(t, "A second call to Drain waits for the first and returns the same result.", func(t *testing.T, s *story.Story) {
		m := newMember(s, user(1))
		stuck := errors.New("stuck")
		m.takes["Stop user/1"], m.fails["Stop user/1"] = time.Second, stuck
		m.releaseOnCleanup(t)
		d := admitting(m)
		errs, took := make([]error, 4), make([]time.Duration, 4)
		call := func(i int, ctx context.Context) {
			begin := time.Now()
			s.Note("", "Drain call %d", i+1)
			errs[i] = s.Did(fmt.Sprintf("Drain call %d returns", i+1), d.Drain(ctx))
			took[i] = time.Since(begin)
		}
		var calls sync.WaitGroup
		calls.Go(func() { call(0, t.Context()) })
		testkit.Advance(300 * time.Millisecond)
		calls.Go(func() { call(1, t.Context()) })
		calls.Go(func() {
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			defer cancel()
			call(2, ctx)
		})
		s.Settle(locked("Drain was called again 300ms after the first call, with a 100ms timeout."))
		calls.Wait()
		call(3, t.Context())
		s.Need(notImplemented(errs...), story.Failure{Read: "calling-drain-twice"})
		m.one("Cordon", "twice-is-twice")
		m.one("Stop user/1", "twice-is-twice")
		m.one("Withdraw", "twice-is-twice")
		for i, want := range []struct {
			err  error
			took time.Duration
			why  string
		}{
			{stuck, time.Second, "It was the first call, and one stop failed after 1s."},
			{stuck, 700 * time.Millisecond, "It started after 300ms, when the first call had 700ms to go."},
			{context.DeadlineExceeded, 100 * time.Millisecond, "It started after 300ms, with a 100ms timeout."},
			{stuck, 0, "It started after the drain had finished."},
		} {
			if !s.Is(errs[i], want.err) || took[i] != want.took {
				s.Fatal(story.Failure{
					Misconception: "the-second-has-nothing-to-do",
					Happened:      fmt.Sprintf("Drain call %d: %s", i+1, want.why),
					Got:           fmt.Sprintf("%v after %v", errs[i], took[i]), Want: fmt.Sprintf("%v after %v", want.err, want.took),
					Lesson: "A signal handler and an operator may both call Drain. Each will exit the process when its call " +
						"returns, so both calls must wait.",
					Otherwise: "Every call must return the result of the one drain when it finishes, or ctx.Err() if its own ctx is " +
						"done first.",
					Read: "calling-drain-twice",
				}.If(i > 0 && errs[i] == nil))
			}
		}
	})
}

func TestDrainer_ConcurrentUse(t *testing.T) {
	story.Bubble(t, "Concurrent calls to Drain and Admit drain the member exactly once.", func(t *testing.T, s *story.Story) {
		m := newMember(s, user(1))
		m.takes["Stop user/1"] = time.Second
		m.releaseOnCleanup(t)
		d := admitting(m)
		s.Note("", "eight goroutines call Drain")
		errs := make([]error, 8)
		var callers sync.WaitGroup
		for i := range errs {
			callers.Go(func() { _ = d.Admit(user(i)) })
			callers.Go(func() { errs[i] = d.Drain(t.Context()) })
			callers.Go(func() { _ = d.Admit(user(i)) })
		}
		s.Settle(locked("Eight goroutines called Drain while sixteen called Admit."))
		callers.Wait()
		s.Need(errors.Join(errs...), story.Failure{Happened: "Drain returned an error although every step succeeded.", Lesson: "Every caller must get the result of the first call.", Read: "calling-drain-twice"})
		m.one("Cordon", "twice-is-twice")
		m.one("Stop user/1", "twice-is-twice")
		m.one("Withdraw", "twice-is-twice")
	})
}

func TestDrain_EmptyMemberLeavesImmediately(t *testing.T) {
	story.Bubble(t, "A member with no activations leaves immediately, whatever the deadline.", func(t *testing.T, s *story.Story) {
		for _, limit := range []time.Duration{time.Second, time.Hour} {
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			begin := time.Now()
			m := newMember(s)
			drained(ctx, m)
			cancel()
			m.one("Cordon", "")
			m.one("Withdraw", "")
			if took := time.Since(begin); took != 0 {
				s.Fatal(story.Failure{
					Happened: "The member had no activations.", Got: took, Want: "0s", Lesson: "Wait for the steps to finish, not for a fixed time.", Read: "sharing-the-deadline",
				})
			}
		}
	})
}
