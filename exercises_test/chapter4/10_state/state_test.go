package state_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	state "github.com/protocluster/workshop/chapters/chapter4/10_state"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Start reading here. One activation applies 10, 5 and -3. The next one applies 8, which makes 20.
func TestApply_AddsDeposits(t *testing.T) {
	story.Bubble(t, "Deposits add up, within an activation and across activations.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		sum := story.Failure{Happened: "The balance is not the sum of the deposits, or the version is not their count.", Lesson: "Each deposit increments the version, and each activation continues from the stored state.", Read: "what-to-write"}
		first := b.open("first")
		b.gets("first", first, "r1", 10, state.Balance{Amount: 10, Version: 1}, sum)
		b.gets("first", first, "r2", 5, state.Balance{Amount: 15, Version: 2}, sum)
		b.gets("first", first, "r3", -3, state.Balance{Amount: 12, Version: 3}, sum)
		second := b.open("second")
		b.gets("second", second, "r4", 8, state.Balance{Amount: 20, Version: 4}, sum)
	})
}

func TestApply_KeepsLargeBalancesExact(t *testing.T) {
	story.Bubble(t, "Large balances are stored exactly.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		const large = 1<<60 + 1
		inexact := story.Failure{
			Misconception: "a-number-is-a-float",
			Happened:      "A deposit of 2^60+1 was followed by a deposit of 1.",
			Lesson:        "A float64 has 53 bits of precision, and an int64 has 63. The conversion silently drops the difference.",
			Otherwise:     "Each successful deposit must add exactly its amount and one version. A failed one must change neither.",
			Read:          "save-before-replying",
		}
		first := b.open("first")
		b.gets("first", first, "r1", large, state.Balance{Amount: large, Version: 1}, inexact)
		b.gets("first", first, "r2", 1, state.Balance{Amount: large + 1, Version: 2}, inexact)
		b.gets("second", b.open("second"), "r3", 1, state.Balance{Amount: large + 2, Version: 3}, inexact)
	})
}

func TestApply_SavesBeforeReturning(t *testing.T) {
	story.Bubble(t, "A deposit is saved before it is acknowledged.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		a := b.open("first")
		got, err := b.deposit("first", a, "r1", 10)
		stored, _ := b.stored()
		lost := story.Failure{
			Misconception: "acknowledges-before-saving",
			Happened:      "Apply has returned, and the member could crash at this moment.",
			Got:           fmt.Sprintf("%+v, error %v; stored version %d", got, err, stored.Version), Want: "the balance, and version 1 stored",
			Lesson: "If you reply before the save completes, a crash loses a deposit that the caller believes is safe.",
			Otherwise: "If Save fails, Apply must return no balance and an error that wraps the store's. Otherwise, the new state " +
				"must be stored before it returns.",
			Read: "save-before-replying",
		}.If(err == nil)
		if err != nil || stored.Version != 1 {
			s.Fatal(lost)
		}
		b.script(nil, []fault{before})
		if got, err := b.deposit("first", a, "r2", 10); !s.Is(err, errStore) || got != (state.Balance{}) {
			lost.Happened = "Save failed, but Apply did not return its error."
			lost.Got, lost.Want = fmt.Sprintf("%+v, error %v", got, err), "no balance, and the store's error"
			s.Fatal(lost)
		}
	})
}

func TestApply_DeduplicatesRequests(t *testing.T) {
	story.Bubble(t, "A duplicate deposit is not executed again, and gets the original reply.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		first := b.open("first")
		want := state.Balance{Amount: 10, Version: 1}
		f := story.Failure{
			Happened: "The first deposit failed.",
			Lesson: "The store is healthy and the deposit is valid, so Apply must save it as the next version and return the new " +
				"balance.",
			Read: "what-to-write",
		}
		b.gets("first", first, "r1", 10, want, f)
		b.gets("first", first, "r2", 5, state.Balance{Amount: 15, Version: 2}, f)
		b.gets("first", first, "r1", 10, want, story.Failure{
			Misconception: "executes-each-copy",
			Happened:      "The reply to r1 was lost, so the caller retried r1 on the same activation.",
			Lesson: "A request was applied twice. Check that Apply records its ID with the reply, and looks there before it " +
				"applies a deposit.",
			Otherwise: "A retry must get the reply to the original request, with the same amount and version, and must not be " +
				"applied again.",
			Read: "deduplicating-requests",
		})
		second := b.open("second")
		saved, _ := b.stored()
		f = story.Failure{
			Misconception: "remembers-in-memory",
			Happened: fmt.Sprintf("The reply to r1 was lost in a crash, so the caller retried r1 on the next activation. "+
				"The saved data was %#.200q.", saved.Data),
			Lesson: "The next activation has only that data, and r1 doesn't appear in it. Save the request IDs with the balance. " +
				"If you already do, check that their fields are exported: encoding/json and encoding/gob skip the others.",
			Otherwise: "A retry must get the reply to the original request, with the same amount and version, and must not be " +
				"applied again.",
			Read: "deduplicating-requests",
		}
		if bytes.Contains(saved.Data, []byte("r1")) {
			f.Misconception, f.Lesson = "", "The data mentions r1. Check that it also has the reply to r1, and that both are loaded "+
				"before Apply looks for a duplicate."
		}
		b.gets("second", second, "r1", 10, want, f)
	})
}

func TestApply_LoadsFirst(t *testing.T) {
	story.Bubble(t, "The first deposit is added to the stored balance.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		b.gets("first", b.open("first"), "r1", 100, state.Balance{Amount: 100, Version: 1}, story.Failure{
			Happened: "The first deposit failed.",
			Lesson: "The store is healthy and the deposit is valid, so Apply must save it as the next version and return the new " +
				"balance.",
			Read: "what-to-write",
		})
		second := state.NewAccount(savings, b.store)
		b.gets("second", second, "r2", 10, state.Balance{Amount: 110, Version: 2}, story.Failure{
			Misconception: "loads-after-the-first-message",
			Happened:      "A deposit of 10 arrived before the account was loaded. The stored balance was 100.",
			Lesson: "The deposit must be added to the stored balance. Check that the state is loaded first, including its " +
				"version.",
			Read: "load-before-applying",
		})
	})
}

func TestLoad_FailureIsNotEmptyAccount(t *testing.T) {
	story.Bubble(t, "An account that failed to load is not treated as empty.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		b.gets("first", b.open("first"), "r1", 100, state.Balance{Amount: 100, Version: 1}, story.Failure{
			Happened: "The first deposit failed.",
			Lesson: "The store is healthy and the deposit is valid, so Apply must save it as the next version and return the new " +
				"balance.",
			Read: "what-to-write",
		})
		empty := story.Failure{
			Misconception: "an-error-is-an-empty-account",
			Lesson:        "A failed load and an empty account are different things. Confusing them resets the balance to zero.",
			Read:          "load-before-applying",
		}
		check := func(happened string, a *state.Account, want error) {
			t.Helper()
			_, saves := b.stored()
			got, err := b.deposit("second", a, "r2", 10)
			if _, now := b.stored(); err == nil || now != saves || want != nil && !s.Is(err, want) {
				empty.Happened, empty.Got = happened, fmt.Sprintf("%+v, error %v; Save was called %d times", got, err, now-saves)
				empty.Want = "an error, and no Save"
				s.Fatal(empty)
			}
		}
		second := state.NewAccount(savings, b.store)
		b.script([]fault{before, before}, nil)
		s.Note("second", "loads")
		if err := s.Did("Load returns", second.Load(t.Context())); !s.Is(err, errStore) {
			s.Fatal(story.Failure{Misconception: empty.Misconception, Happened: "The store was unavailable, but Load did not return its error.", Got: err, Want: errStore, Lesson: empty.Lesson, Read: empty.Read})
		}
		check("The store was unavailable both during Load and when a deposit arrived.", second, errStore)
		empty.Happened = "The store recovered from an outage, and then a deposit arrived."
		b.gets("second", second, "r2", 10, state.Balance{Amount: 110, Version: 2}, empty)

		b.script([]fault{before, before}, nil)
		s.Note("second", "loads")
		_ = s.Did("Load returns", second.Load(t.Context()))
		check("The store was unavailable both during a reload and when a deposit arrived.", second, errStore)

		kept, _ := b.stored()
		b.put(state.Snapshot{Version: kept.Version, Data: []byte("<account amount=110/>")})
		s.Note("store", "snapshot is replaced by another format")
		third := state.NewAccount(savings, b.store)
		s.Note("third", "loads")
		if err := s.Did("Load returns", third.Load(t.Context())); err == nil {
			s.Fatal(story.Failure{Misconception: empty.Misconception, Happened: "The snapshot can't be decoded, but Load returned no error.", Got: "no error", Want: "an error", Lesson: empty.Lesson, Read: empty.Read})
		}
		check("A deposit arrived for an account whose snapshot can't be decoded.", third, nil)
	})
}

func TestApply_FailedSaveKeepsBalance(t *testing.T) {
	story.Bubble(t, "A deposit that was not saved does not change the balance.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		a := b.open("first")
		b.script(nil, []fault{before})
		_, _ = b.deposit("first", a, "r1", 10)
		counts := story.Failure{
			Misconception: "counts-what-was-not-saved",
			Happened:      "Saving deposit r1 of 10 failed. Then r2 of 5 arrived, followed by a retry of r1.",
			Lesson:        "The in-memory state must never get ahead of the store. Build the new state in a copy, and switch to it after Save succeeds.",
			Otherwise:     "Each successful deposit must add exactly its amount and one version. A failed one must change neither.",
			Read:          "save-before-replying",
		}
		b.gets("first", a, "r2", 5, state.Balance{Amount: 5, Version: 1}, counts)
		b.gets("first", a, "r1", 10, state.Balance{Amount: 15, Version: 2}, counts)
	})
}

func TestApply_ReloadsAfterUnknownOutcome(t *testing.T) {
	story.Bubble(t, "After a save with an unknown outcome, the account reloads its state.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		a := b.open("first")
		b.gets("first", a, "r1", 10, state.Balance{Amount: 10, Version: 1}, story.Failure{
			Happened: "The first deposit failed.",
			Lesson: "The store is healthy and the deposit is valid, so Apply must save it as the next version and return the new " +
				"balance.",
			Read: "what-to-write",
		})
		b.script(nil, []fault{after})
		_, _ = b.deposit("first", a, "r2", 5)
		nobody := story.Failure{
			Misconception: "an-error-means-it-did-not-happen",
			Happened:      "Deposit r2 of 5 was saved, but the store's response was lost. The caller retried r2.",
			Lesson: "After any failed Save, the store may be one version ahead. The account must reload before the next deposit, " +
				"and apply each request once.",
			Read: "unknown-outcomes",
		}
		b.gets("first", a, "r2", 5, state.Balance{Amount: 15, Version: 2}, nobody)
		b.gets("first", a, "r3", 1, state.Balance{Amount: 16, Version: 3}, nobody)
		b.script(nil, []fault{late})
		_, _ = b.deposit("first", a, "r4", 4)
		b.gets("first", a, "r5", 1, state.Balance{Amount: 21, Version: 5}, story.Failure{
			Misconception: "a-timeout-saved-nothing",
			Happened:      "Deposit r4 of 4 was saved, but Save timed out. Then r5 arrived.",
			Lesson: "After any failed Save, the store may be one version ahead. The account must reload before the next deposit, " +
				"and apply each request once.",
			Read: "unknown-outcomes",
		})
	})
}

func TestApply_StaleActivationCannotSave(t *testing.T) {
	story.Bubble(t, "An activation that has been replaced can't save.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		zombie := b.open("zombie")
		f := story.Failure{Happened: "A deposit on the new activation failed.", Lesson: "The first activation to save the next version wins.", Read: "stale-activations"}
		b.gets("zombie", zombie, "r0", 1, state.Balance{Amount: 1, Version: 1}, story.Failure{
			Happened: "The first deposit failed.",
			Lesson: "The store is healthy and the deposit is valid, so Apply must save it as the next version and return the new " +
				"balance.",
			Read: "what-to-write",
		})
		successor := b.open("successor")
		b.gets("successor", successor, "r1", 10, state.Balance{Amount: 11, Version: 2}, f)
		got, err := b.deposit("zombie", zombie, "r2", 5)
		blind := story.Failure{
			Misconception: "the-last-writer-wins",
			Happened:      "A paused member resumed. Its activation applied r2 to state that it had loaded before its successor saved r1.",
			Got:           fmt.Sprintf("%+v, error %v", got, err), Want: "no balance, and ErrStale",
			Lesson: "A stale activation's deposit succeeded. Check that you base the new version on the one you loaded, and that " +
				"you return ErrStale when Save reports a conflict.",
			Otherwise: "When Save reports a conflict, Apply must return no balance and an error that matches ErrStale.",
			Read:      "stale-activations",
		}.If(err == nil)
		if !s.Is(err, state.ErrStale) || got != (state.Balance{}) {
			s.Fatal(blind)
		}
		b.gets("successor", successor, "r3", 1, state.Balance{Amount: 12, Version: 3}, blind)
		before, saves := b.stored()
		for _, again := range []struct {
			request  string
			amount   int64
			happened string
		}{
			{"r2", 5, "An activation got ErrStale, and then received the same deposit again."},
			{"r0", 1, "An activation got ErrStale, and then received a duplicate of an earlier deposit."},
		} {
			got, err = b.deposit("zombie", zombie, again.request, again.amount)
			if now, more := b.stored(); !s.Is(err, state.ErrStale) || now.Version != before.Version || more != saves {
				s.Fatal(story.Failure{
					Misconception: "loads-again-and-goes-on",
					Happened:      again.happened,
					Got:           fmt.Sprintf("%+v, error %v; %d calls to Save", got, err, more-saves), Want: "ErrStale, without a Save",
					Lesson: "ErrStale means that another activation has taken over. If this one reloads and continues, the account has two activations.",
					Read:   "stale-activations",
				})
			}
		}
	})
}

func TestLoad_DoesNotReviveStaleActivation(t *testing.T) {
	story.Bubble(t, "A stale activation stays stale, even after a call to Load.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		zombie := b.open("zombie")
		_, _ = b.deposit("successor", b.open("successor"), "r1", 10)
		_, first := b.deposit("zombie", zombie, "r2", 5)
		s.Note("zombie", "loads")
		_ = zombie.Load(t.Context())
		if _, err := b.deposit("zombie", zombie, "r2", 5); !s.Is(err, state.ErrStale) {
			s.Fatal(story.Failure{
				Misconception: "loading-starts-afresh",
				Happened:      "An activation was replaced. Then Load and Apply were called on it.",
				Got:           err, Want: state.ErrStale,
				Lesson:    "Reloading doesn't stop the other activation.",
				Otherwise: "After a conflict, Apply must return an error that matches ErrStale, on that call and on every later one.",
				Read:      "stale-activations",
			}.If(errors.Is(first, state.ErrStale)))
		}
	})
}

func TestApply_ReturnsAtDeadline(t *testing.T) {
	story.Bubble(t, "Apply returns at its deadline, even if the store is slow.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		a := b.open("first")
		b.gets("first", a, "r1", 10, state.Balance{Amount: 10, Version: 1}, story.Failure{
			Happened: "The first deposit failed.",
			Lesson: "The store is healthy and the deposit is valid, so Apply must save it as the next version and return the new " +
				"balance.",
			Read: "what-to-write",
		})
		for _, row := range []struct {
			what    string
			account *state.Account
		}{{"Save", a}, {"Load", state.NewAccount(savings, b.store)}} {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Millisecond)
			s.Note("first", "gets r2 +5, with a 5ms timeout")
			got, err := row.account.Apply(ctx, state.Deposit{Request: "r2", Amount: 5})
			cancel()
			if err != nil {
				s.Note("first", "r2: %v", err)
			} else {
				s.Note("first", "r2")
			}
			if !s.Is(err, context.DeadlineExceeded) {
				s.Fatal(story.Failure{
					Misconception: "a-context-of-its-own",
					Happened:      fmt.Sprintf("A deposit had a 5ms timeout, and %s takes longer than that.", row.what),
					Got:           fmt.Sprintf("%+v, error %v", got, err), Want: context.DeadlineExceeded,
					Lesson: "An account handles one message at a time, so a store call that hangs blocks every queued " +
						"message. Pass ctx to the store.",
					Otherwise: "If a call to the store fails, Apply must return an error that wraps the store's.",
					Read:      "unknown-outcomes",
				}.If(err == nil))
			}
		}
		b.gets("first", a, "r2", 5, state.Balance{Amount: 15, Version: 2}, story.Failure{
			Misconception: "an-error-means-it-did-not-happen", Happened: "A deposit timed out while it was waiting for the store, and was retried.",
			Lesson: "The account must reload its state and continue.", Read: "unknown-outcomes",
		})
	})
}

func TestApply_RejectsEmptyRequest(t *testing.T) {
	story.Bubble(t, "A deposit without a request ID is rejected.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		a := b.open("first")
		_, err := b.deposit("first", a, "", 10)
		if stored, _ := b.stored(); err == nil || stored.Version != 0 {
			s.Fatal(story.Failure{
				Misconception: "no-name-is-a-name",
				Happened:      "A deposit arrived with an empty Request.",
				Got:           fmt.Sprintf("error %v; stored version %d", err, stored.Version), Want: "an error, and nothing stored",
				Lesson: "The next deposit without an ID would look like a duplicate of this one, and would be acknowledged but never applied.", Read: "deduplicating-requests",
			})
		}
		b.gets("first", a, "r1", 10, state.Balance{Amount: 10, Version: 1}, story.Failure{Happened: "The next deposit had a valid Request.", Lesson: "An invalid deposit must not affect later ones.", Read: "deduplicating-requests"})
	})
}

func TestApply_RemembersLastHundredRequests(t *testing.T) {
	story.Bubble(t, "The last 100 requests are remembered, and the snapshot does not grow without bound.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		a := b.open("first")
		name := func(n int) string { return fmt.Sprintf("request %04d", n) }
		deposit := func(n int) {
			t.Helper()
			b.gets("first", a, name(n), 1, state.Balance{Amount: int64(n), Version: uint64(n)}, story.Failure{Happened: fmt.Sprintf("Deposit number %d, of 1, was not applied.", n), Lesson: "Each deposit has a different request ID.", Read: "deduplicating-requests"})
			if n < 100 {
				return
			}
			// The retry goes to a copy, so that it can't change what the account remembers.
			snapshot, _ := b.stored()
			copied, oldest := newBank(t, s), n-99
			copied.put(snapshot)
			copied.gets("next", copied.open("next"), name(oldest), 1, state.Balance{Amount: int64(oldest), Version: uint64(oldest)}, story.Failure{
				Happened: fmt.Sprintf("After %d requests, number %d was retried.", n, oldest),
				Lesson:   "The account must always remember the replies to its last 100 requests. Check which entry you discard, and when.",
				Read:     "deduplicating-requests",
			})
		}
		for n := 1; n <= 150; n++ {
			deposit(n)
		}
		then, _ := b.stored()
		for n := 151; n <= 500; n++ {
			deposit(n)
		}
		now, _ := b.stored()
		if len(now.Data) > 2*len(then.Data) { // leaves room for solutions that prune in batches
			s.Fatal(story.Failure{
				Misconception: "remembers-for-ever",
				Happened:      "An account received 500 deposits.",
				Got:           fmt.Sprintf("%d bytes after 150 deposits, %d after 500", len(then.Data), len(now.Data)), Want: "at most twice the size",
				Lesson: "Every deposit writes the whole snapshot. If it holds every request ever made, the account " +
					"gets slower and eventually too large to save.",
				Read: "deduplicating-requests",
			})
		}
	})
}

func TestReceive_LoadsAndStopsWhenStale(t *testing.T) {
	story.Bubble(t, "As an actor, an account loads before its first message and stops when it is stale.", func(t *testing.T, s *story.Story) {
		b := newBank(t, s)
		successor := b.open("successor")
		b.gets("successor", successor, "r1", 100, state.Balance{Amount: 100, Version: 1}, story.Failure{
			Happened: "The first deposit failed.",
			Lesson: "The store is healthy and the deposit is valid, so Apply must save it as the next version and return the new " +
				"balance.",
			Read: "what-to-write",
		})
		system := actor.NewSystem(actor.WithLogger(s.Logger()))
		// nothing is running that could block it
		t.Cleanup(func() { _ = system.Shutdown(context.WithoutCancel(t.Context())) })
		s.Note("actor", "starts")
		pid := system.Spawn(actor.PropsFromProducer(func() actor.Actor { return state.NewAccount(savings, b.store) }))
		ask := func(request string) (*state.Balance, error) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			s.Note("actor", "gets %s +10", request)
			return actor.Ask[*state.Balance](ctx, system, pid, &state.Deposit{Request: request, Amount: 10})
		}
		got, err := ask("r2")
		if err != nil || *got != (state.Balance{Amount: 110, Version: 2}) {
			s.Fatal(story.Failure{
				Misconception: "loads-after-the-first-message",
				Happened:      "The actor's first message was a deposit of 10. The stored balance was 100.",
				Got:           fmt.Sprintf("%+v, error %v", got, err), Want: "{Amount:110 Version:2}",
				Lesson: "The deposit must be added to the stored balance. Check that the state is loaded first, including its " +
					"version.",
				Read: "load-before-applying",
			})
		}
		s.Note("actor", "has 110")
		other := b.open("successor")
		b.gets("successor", other, "r3", 1, state.Balance{Amount: 111, Version: 3}, story.Failure{Happened: "A deposit on a second activation failed.", Lesson: "That activation loaded version 2, so it can save version 3.", Read: "stale-activations"})
		_, err = ask("r4")
		_, late := ask("r4")
		if !s.Is(err, actor.ErrNotDelivered) || !s.Is(late, actor.ErrNotDelivered) {
			s.Fatal(story.Failure{
				Misconception: "the-last-writer-wins",
				Happened:      "Another activation saved. Then the actor received two deposits.",
				Got:           fmt.Sprintf("%v, then %v", err, late), Want: "actor.ErrNotDelivered twice, because the actor has stopped",
				Lesson: "A stale account must execute nothing, so that callers can safely retry on the new activation.",
				Otherwise: "Once the account is stale, the actor must stop, and both deposits must fail with an error that matches " +
					"actor.ErrNotDelivered.",
				Read: "stale-activations",
			}.If(err == nil))
		}
	})
}

func TestAccount_AppliesEachDepositOnce(t *testing.T) {
	story.Seeds(t, 30, "Despite crashes, duplicate activations and store failures, each deposit is applied exactly once.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		b := newBank(t, s)
		active := []*state.Account{b.open("n1")}
		begin := func() { active = append(active, state.NewAccount(savings, b.store)) }
		answers := make(map[string]state.Balance)
		all, sum := orders(rng, 60)
		for _, d := range all {
			if len(active) < 3 && rng.IntN(8) == 0 { // a false failure detection starts another activation
				begin()
			}
			for try := 1; ; try++ {
				b.script(randomFault(rng, before), randomFault(rng, before, after))
				k := rng.IntN(len(active))
				got, err := b.deposit(fmt.Sprint("n", 1+k), active[k], d.Request, d.Amount)
				if first, again := answers[d.Request]; err == nil && again && first != got {
					s.Fatal(story.Failure{Happened: d.Request + " was retried and got a different reply.", Got: fmt.Sprintf("%+v", got), Want: fmt.Sprintf("%+v", first), Lesson: "A duplicate request must get the original reply.", Read: "deduplicating-requests"})
				}
				if err == nil {
					answers[d.Request] = got
					break
				}
				if try == 40 {
					s.Fatal(story.Failure{Happened: fmt.Sprintf("%s failed %d times, even on new activations.", d.Request, try), Got: err, Want: "a balance", Lesson: "The account must recover after a failure.", Read: "unknown-outcomes"})
				}
				if errors.Is(err, state.ErrStale) || rng.IntN(4) == 0 { // the activation stops or crashes
					active = append(active[:k], active[k+1:]...)
				}
				if len(active) == 0 {
					begin()
				}
			}
		}
		b.script(nil, nil)
		last := b.open("last")
		b.gets("last", last, "the end", 0, state.Balance{Amount: sum, Version: uint64(len(answers) + 1)}, story.Failure{
			Happened: fmt.Sprintf("%d deposits totaling %d were acknowledged. Some of them were retried.", len(answers), sum),
			Lesson:   "Each deposit must count once: save before you reply, detect duplicates, and never overwrite another activation's save.",
			Read:     "save-before-replying",
		})
	})
}

// orders returns n distinct deposits interleaved with duplicates, and the sum of the
// distinct ones.
func orders(rng *rand.Rand, n int) (all []state.Deposit, sum int64) {
	for i := range n {
		d := state.Deposit{Request: fmt.Sprint("r", i), Amount: int64(1 + rng.IntN(9))}
		sum += d.Amount
		all = append(all, d)
		if rng.IntN(3) == 0 {
			all = append(all, all[rng.IntN(len(all))])
		}
	}
	return all, sum
}

// randomFault returns the script for one call: one of faults at random, or none.
func randomFault(rng *rand.Rand, faults ...fault) []fault {
	if k := rng.IntN(10); k < len(faults) {
		return []fault{faults[k]}
	}
	return nil
}

// Limitation: a very late duplicate is not detected.
func TestLimitation_LateDuplicateIsExecuted(t *testing.T) {
	story.Seeds(t, 5, "A duplicate that arrives after a hundred other deposits is executed again.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		b := newBank(t, s)
		a := b.open("first")
		amount := int64(10 + rng.IntN(90))
		_, _ = b.deposit("first", a, "r0", amount)
		s.Note("first", "gets a hundred deposits of 1")
		b.quiet.Store(true)
		for n := 1; n <= 100; n++ {
			_, _ = a.Apply(t.Context(), state.Deposit{Request: fmt.Sprint("r", n), Amount: 1})
		}
		b.quiet.Store(false)
		got, _ := b.deposit("first", a, "r0", amount)
		s.Note("", "r0 was executed twice: %v", got.Amount == 2*amount+100)
	})
}
