package wallet_test

import (
	"fmt"
	"time"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

var (
	d1 = wallet.Deposit{ID: "d1", Amount: 10}
	d2 = wallet.Deposit{ID: "d2", Amount: 20}
)

// other returns the nth deposit of the other clients. Their IDs are in no order.
func other(n int) wallet.Deposit {
	return wallet.Deposit{ID: fmt.Sprint("e", n/2003*2003+(n*707+3)%2003), Amount: 5}
}

// others makes n more deposits, as other clients would.
func (w *world) others(n int) {
	for range n {
		w.deposit(other(len(w.least)))
	}
}

func crashAfterDeposits(w *world) {
	w.deposit(d1)
	w.deposit(d2)
	w.crash(w.owner, "")
	w.audit()
}

// No scenario of round 1 retries a deposit that is in the store.
func round1() []func(*world) {
	scenarios := []func(*world){
		func(w *world) {
			w.others(2)
			w.crash(w.owner, "")
			w.deposit(d2)
			w.audit()
		},
	}
	for _, deposit := range []func(*world, mishap){
		func(w *world, m mishap) { w.disrupt(w.owner, m); w.deposit(d2) },
		func(w *world, m mishap) { w.depositInOutage(d2, m) },
	} {
		scenarios = append(scenarios, func(w *world) {
			w.deposit(d1)
			deposit(w, saveFails)
			w.audit()
		}, func(w *world) {
			w.deposit(d1)
			w.crash(w.owner, "")
			deposit(w, loadFails)
			w.audit()
		})
	}
	return scenarios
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
	loseReply := func(w *world) { w.loseReply(w.send(d2, nil)) }
	scenarios := []func(*world){
		retry(loseReply, story.Failure{
			Misconception: "every-request-is-new",
			Lesson:        "The client can't tell a lost reply from a lost request, so it has to send the deposit again.",
		}),
		retry(func(w *world) { w.crashDuring(d2, at(beforeReply)) }, story.Failure{
			Misconception: "remembers-in-memory",
			Lesson:        "Your wallet recognizes a retry on the same activation, but not on the next. That one has only what was in the saved state.",
		}),
		retry(func(w *world) { loseReply(w); w.others(1) }, story.Failure{
			Misconception: "a-retry-comes-next",
			Lesson:        "Your wallet recognizes an immediate retry, but not one that follows another deposit.",
		}),
	}
	for n := 2; n <= maxDistance; n++ {
		scenarios = append(scenarios, retry(func(w *world) { loseReply(w); w.others(n) }, story.Failure{
			Lesson: fmt.Sprintf("Your wallet recognizes this retry after %d other deposits, but not after %d. There can be %d.",
				n-1, n, maxDistance),
		}))
	}
	return append(scenarios, retry(func(w *world) { loseReply(w); story.Advance(maxDelay - time.Minute); w.others(1) }, story.Failure{
		Lesson: "Your wallet recognizes a prompt retry, but not one that comes almost an hour later.",
	}))
}
