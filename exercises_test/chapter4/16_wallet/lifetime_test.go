package wallet_test

import (
	"fmt"
	"testing"
	"time"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
)

// The README allows this much between a deposit and its retry.
const (
	maxDistance = 50 // other deposits
	maxDelay    = time.Hour
)

// A retry is tried after each deposit of a life. [retriesInOldAge] covers longer ones.
const (
	lifetime      = 1100
	shortLifetime = 110 // with -short
)

// A snapshot is the store right after a deposit.
type snapshot struct {
	data  []byte
	at    time.Duration
	total int64
}

// lateRetries searches a long life for a moment at which the wallet has forgotten a deposit that can still be retried.
// A wallet can't recall what it has forgotten, so at most moments it is enough to retry the oldest one.
func lateRetries(t *testing.T) *world {
	t.Helper()
	life := make([]snapshot, lifetime)
	if testing.Short() {
		life = life[:shortLifetime]
	}
	if w := simulate(t, func(w *world) {
		for i := range life {
			w.deposit(other(i))
			life[i] = snapshot{w.store.data, time.Since(w.began), w.total}
		}
	}); w.failure != nil {
		return w
	}
	for age := range life {
		if w := retryRecent(t, life[:age+1], age == maxDistance || age == len(life)-1); w != nil {
			return w
		}
	}
	return nil
}

// retryRecent retries the latest deposits of life, and returns the first run that fails, or nil.
// Unless all is true, it is content if the wallet recognizes the oldest of them.
func retryRecent(t *testing.T, life []snapshot, all bool) *world {
	t.Helper()
	oldest := min(len(life)-1, maxDistance)
	if !all && simulate(t, retryAfter(life, oldest)).failure == nil {
		return nil
	}
	for distance := range oldest + 1 {
		if w := simulate(t, retryAfter(life, distance)); w.failure != nil {
			return w
		}
	}
	return nil
}

// retryAfter returns a scenario that begins at the end of life, and retries the deposit that distance others have followed.
func retryAfter(life []snapshot, distance int) func(*world) {
	n, now := len(life)-1-distance, life[len(life)-1]
	d := other(n)
	return func(w *world) {
		story.Advance(now.at)
		w.store.data, w.sent, w.total = now.data, now.total, now.total
		w.least[d.ID], w.acknowledged[d.ID] = life[n].total, true
		text := fmt.Sprintf("has saved %d deposits, which add up to %d; its reply to %s was lost", len(life), now.total, d.ID)
		w.note(trace.Event{Lane: w.owner.name, Text: text}, w.owner.name+" "+text)
		w.crash(w.owner, "")
		if w.deposit(d); w.misreported == nil {
			return
		}
		if w.misreported.balance != now.total+d.Amount {
			w.fail(w.whyMisreported())
			return
		}
		misconception := "old-ids-go-all-at-once"
		if len(life) > lifetime {
			misconception = "no-wallet-gets-that-old"
		}
		w.fail(story.Failure{
			Misconception: misconception,
			Happened:      fmt.Sprintf("%s was deposit number %d. When it was retried after number %d, it was added again.", d.ID, n+1, len(life)),
			Got:           w.misreported.balance, Want: now.total,
			Lesson: fmt.Sprintf("Your wallet recognizes retries at first, but by deposit %d it has forgotten a recent ID. "+
				"Whenever it drops IDs, it must keep those of the latest %d deposits.", len(life), maxDistance+1),
		})
	}
}

// many returns a number of deposits after which a one-byte version has wrapped around.
func many() int {
	if testing.Short() {
		return 3
	}
	return 300
}

// longPause returns a scenario in which a member is paused before a Save, after age deposits. The member
// resumes as soon as Accept would allow its write, or else after length more.
func longPause(age, length int) func(*world) {
	return func(w *world) {
		w.others(age)
		w.pauseDuring(d2, func(a *attempt) {
			saving := a.node.member.saving.Load()
			for range length {
				if w.others(1); w.failure != nil || saving != nil && accepts(w.store.data, *saving) {
					break
				}
			}
		})
	}
}

// pauseDuring pauses the owner before it saves d, replaces it, and calls meanwhile. It then lets d succeed, and audits the balance.
func (w *world) pauseDuring(d wallet.Deposit, meanwhile func(paused *attempt)) {
	a := w.send(d, at(beforeSave))
	w.wait(a)
	w.pause(a)
	w.replace()
	meanwhile(a)

	w.resume(a.node)
	w.release(a.node, nil)
	acknowledged := w.receive(a)
	if w.retire(a.node); !acknowledged {
		w.deposit(d)
	}
	w.audit()
}
