package wallet_test

import (
	"fmt"
	"testing"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/internal/trace"
)

// Start reading here. You don't need the other files in this directory, which simulate the members and the store,
// search for a run that fails, and explain it.
func TestRound1_CrashLosesNothing(t *testing.T) {
	crash := func(w *world) {
		w.deposit(wallet.Deposit{ID: "d1", Amount: 10}) // n1 acknowledges a balance of 10
		w.deposit(wallet.Deposit{ID: "d2", Amount: 20}) // and then one of 30
		w.crash(w.owner, "")                            // n1 loses its memory, and n2 takes over
		w.audit()                                       // the balance on n2 must be 30
	}
	play(t, "An acknowledged deposit is still there after a crash.",
		zeroAmount, each(crash), each(round1()...), each(anyError()...), each(largeAmounts))
}

// The reply to a deposit of 20 is lost, so the client sends it again. A balance of 10 must become 30, not 50.
func TestRound2_RetryCountsOnce(t *testing.T) {
	play(t, "A deposit that is sent twice is counted once.",
		each(round2()...), explore(oneAtATime), each(hardRetries()...), each(similarIDs()...), lateRetries, retriesInOldAge)
}

// n1 is paused in the middle of a deposit, and n2 takes over and acknowledges another. When n1 resumes, its
// write must not erase that deposit.
func TestRound3_PausedMemberOverwritesNothing(t *testing.T) {
	play(t, "An acknowledged deposit is still there after a paused member resumes.",
		explore(overlapping), each(longPause(1, 2), longPause(1, many()), longPause(many(), 2)), each(hardPauses()...), pauseInOldAge)
}

func TestLimitation_NewIDIsNewDeposit(t *testing.T) {
	play(t, "A client that retries with a new ID pays twice.", each(func(w *world) {
		w.loseReply(w.send(d1, nil))
		w.note(trace.Event{Lane: "client", Text: "restarts, and forgets the ID"}, "the client restarts, and forgets the ID")
		balance := w.deposit(wallet.Deposit{ID: "d2", Amount: d1.Amount})
		text := fmt.Sprintf("meant to deposit %d, and the balance is %d", d1.Amount, balance)
		w.note(trace.Event{Lane: "client", Text: text}, "the client "+text)
	}, crashAfterDeposits))
}
