package wallet_test

import (
	"fmt"
	"slices"
	"testing"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
)

// maxPoints is more than the points that a wallet passes in one deposit.
const maxPoints = 7

var (
	d1 = wallet.Deposit{ID: "d1", Amount: 10}
	d2 = wallet.Deposit{ID: "d2", Amount: 20}
	d3 = wallet.Deposit{ID: "d3", Amount: 40}

	resumedWithDuplicate = story.Failure{Lesson: "A member that resumes may hold a deposit that its successor has already applied."}
)

// others makes n deposits of 5, as other clients would. Their IDs are in no order.
func (w *world) others(n int) {
	for i := range n {
		w.deposit(wallet.Deposit{ID: fmt.Sprint("e", (i*7+3)%100), Amount: 5})
	}
}

func crashAfterDeposits(w *world) {
	w.deposit(d1)
	w.deposit(d2)
	w.crash("")
	w.audit()
}

// No scenario of round 1 retries a deposit that is in the store.
func round1() []func(*world) {
	return []func(*world){
		crashAfterDeposits,
		func(w *world) {
			w.others(2)
			w.crash("")
			w.deposit(d2)
			w.audit()
		},
		func(w *world) {
			w.deposit(d1)
			w.disrupt(saveFails)
			w.deposit(d2)
			w.audit()
		},
		func(w *world) {
			w.deposit(d1)
			w.crash("")
			w.disrupt(loadFails)
			w.deposit(d2)
			w.audit()
		},
	}
}

func round2() []func(*world) {
	// retry returns a scenario in which fault keeps the client from learning the outcome of d2.
	retry := func(fault func(*world), doubled story.Failure) func(*world) {
		return func(w *world) {
			w.doubled = doubled
			w.deposit(d1)
			fault(w)
			w.deposit(d2)
			w.audit()
		}
	}
	scenarios := []func(*world){
		retry(func(w *world) { w.loseReply(d2) }, story.Failure{
			Misconception: "every-request-is-new",
			Lesson:        "The client can't tell a lost reply from a lost request, so it has to send the deposit again.",
		}),
		retry(func(w *world) { w.crashDuring(d2, at(beforeReply)) }, story.Failure{
			Misconception: "remembers-in-memory",
			Lesson:        "Your wallet recognizes a retry on the same activation, but not on the next. That one has only what was in the saved state.",
		}),
		retry(func(w *world) { w.loseReply(d2); w.others(3) }, story.Failure{
			Misconception: "a-retry-comes-next",
			Lesson:        "Your wallet recognizes an immediate retry, but not one that follows other deposits.",
		}),
		retry(func(w *world) { w.loseReply(d2); w.others(50) }, story.Failure{
			Lesson: "Your wallet recognizes a retry after 3 other deposits, but not after 50.",
		}),
	}
	for n := range maxPoints {
		scenarios = append(scenarios, retry(func(w *world) { w.crashDuring(d2, after(n)) }, story.Failure{
			Misconception: "two-saves-are-one",
			Lesson: "Your wallet recognizes a retry if the first attempt got to its end, " +
				"but not if it crashed after only some of its writes.",
		}))
	}
	return append(scenarios, retry(func(w *world) { w.disrupt(saveTimesOut) }, story.Failure{
		Lesson: "A Save that returns an error may have been applied.",
	}))
}

func round3() []func(*world) {
	scenarios := []func(*world){func(w *world) {
		w.doubled = resumedWithDuplicate
		w.deposit(d1)
		paused := w.pauseDuring(d2, at(beforeSave))
		w.deposit(d2)
		w.deposit(d3)
		w.resume(paused)
		w.audit()
	}}
	for _, m := range []mishap{"", saveFails, saveTimesOut, loadFails} {
		scenarios = append(scenarios, pauses(m)...)
	}
	return scenarios
}

// pauses returns scenarios in which a member is paused at every point of its first or second deposit, while its successor
// makes up to three. Unless m is "", m happens to the member once it resumes.
func pauses(m mishap) (scenarios []func(*world)) {
	for _, earlier := range [][]wallet.Deposit{{d1}, nil} {
		for _, meanwhile := range [][]wallet.Deposit{{d3}, {{ID: "d4", Amount: 1}}, {d2}, {d3, d2, {ID: "d4", Amount: 1}}, nil} {
			for n := range 2 * maxPoints {
				scenarios = append(scenarios, func(w *world) {
					w.doubled = resumedWithDuplicate
					for _, d := range earlier {
						w.deposit(d)
					}
					paused := w.pauseDuring(d2, after(n%maxPoints))
					for _, d := range meanwhile {
						w.deposit(d)
					}
					w.disruptNode(paused.node, m)
					if !w.resume(paused) && !slices.Contains(meanwhile, d2) {
						w.deposit(d2)
					}
					w.others(n / maxPoints)
					w.audit()
				})
			}
		}
	}
	return scenarios
}

func TestRound1_CrashLosesNothing(t *testing.T) {
	play(t, "An acknowledged deposit is still there after a crash.", round1()...)
}

func TestRound2_RetryCountsOnce(t *testing.T) {
	play(t, "A deposit that is sent twice is counted once.", round2()...)
}

func TestRound3_PausedMemberOverwritesNothing(t *testing.T) {
	play(t, "An acknowledged deposit is still there after a paused member resumes.", round3()...)
}

func TestLimitation_NewIDIsNewDeposit(t *testing.T) {
	play(t, "A client that retries with a new ID pays twice.", func(w *world) {
		w.loseReply(d1)
		w.note(trace.Event{Lane: "client", Text: "restarts, and forgets the ID"}, "the client restarts, and forgets the ID")
		balance := w.deposit(wallet.Deposit{ID: "d2", Amount: d1.Amount})
		text := fmt.Sprintf("meant to deposit %d, and the balance is %d", d1.Amount, balance)
		w.note(trace.Event{Lane: "client", Text: text}, "the client "+text)
	}, crashAfterDeposits)
}
