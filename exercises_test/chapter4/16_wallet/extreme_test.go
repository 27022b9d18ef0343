package wallet_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// The search tries every order of a few plain events. These scenarios try what the README allows beyond those:
// any error, ID and amount, and many faults in a row.

// storeErrors has errors that a wallet might treat specially. None of them shows what the store holds.
var storeErrors = []error{
	context.DeadlineExceeded, context.Canceled, io.EOF, io.ErrUnexpectedEOF, os.ErrNotExist,
	&net.OpError{Op: "read", Net: "tcp", Err: os.ErrDeadlineExceeded},
	&net.OpError{Op: "read", Net: "tcp", Err: syscall.ECONNRESET},
	&net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED},
	errors.New("not found"), errors.New("timeout"), errors.New("the request was rejected"),
}

// anyError repeats the scenarios of round 1 with each of storeErrors.
func anyError() []func(*world) { return withEachError(round1()) }

func withEachError(scenarios []func(*world)) (all []func(*world)) {
	for _, err := range storeErrors {
		for _, scenario := range scenarios {
			all = append(all, func(w *world) {
				w.outage = err
				scenario(w)
			})
		}
	}
	return all
}

// zeroAmount is a search for a wallet that takes other deposits but not one of 0, with which every audit reads the balance.
func zeroAmount(t *testing.T) *world {
	t.Helper()
	w := simulate(t, func(w *world) {
		w.deposit(d1)
		w.deposit(wallet.Deposit{ID: "d2", Amount: 0})
	})
	if w.failure == nil || w.total == 0 {
		return nil
	}
	return w
}

// largeAmounts makes deposits that fit neither an int32 nor a float64.
func largeAmounts(w *world) {
	for i, amount := range []int64{1, 1<<31 + 1, 1<<53 + 1, 0, 1} {
		w.deposit(wallet.Deposit{ID: fmt.Sprint("d", i+1), Amount: amount})
	}
	w.audit()
}

// hardRetries returns scenarios in which the reply to d2 is lost, and much happens before its last retry.
func hardRetries() []func(*world) {
	after := func(what string, step func(w *world, i int)) func(*world) {
		return func(w *world) {
			w.doubled = story.Failure{Lesson: "Your wallet recognizes a simple retry, but not one that comes after " + what + "."}
			w.others(3)
			w.loseReply(w.send(d2, nil))
			for i := range maxDistance {
				step(w, i)
			}
			w.deposit(d2)
			w.audit()
		}
	}
	const almostMaxDelay = maxDelay - time.Minute

	scenarios := []func(*world){
		after("many others whose replies were lost too", func(w *world, _ int) { w.loseReply(w.send(d2, nil)) }),
		after("many takeovers", func(w *world, _ int) {
			w.crash(w.owner, "")
			w.others(1)
		}),
		after("both 50 other deposits and almost an hour", func(w *world, i int) {
			if i == maxDistance/2 {
				story.Advance(almostMaxDelay)
			}
			w.others(1)
		}),
		after("almost an hour and a takeover", func(w *world, i int) {
			w.others(1)
			if i == maxDistance-1 {
				story.Advance(almostMaxDelay)
				w.crash(w.owner, "")
			}
		}),
	}
	return append(scenarios, withEachError([]func(*world){func(w *world) {
		w.deposit(d1)
		w.disrupt(w.owner, saveTimesOut)
		w.deposit(d2)
		w.audit()
	}})...)
}

// similarIDs returns a scenario for each group of IDs that a wallet could confuse. It makes each deposit, and retries it on another member.
func similarIDs() (scenarios []func(*world)) {
	long := strings.Repeat("x", 70)
	for _, ids := range [][]string{
		{"ab", "a", "b", "ba", "abc"},
		{"a", "A", " a", "a ", "á", "a\u0301"},
		{"1", "01", "1.0", "+1", "10", "-1", "0"},
		{"ann-1", "bob-1", "ann-2", "ann/1", "ann:1"},
		{"a,b", "a b", "a;b", "a|b", "a\nb", "a", "b", `"a"`},
		{long + "1", long + "2", "1" + long, "2" + long},
		{"costarring", "liquid", "creamwove", "quists", "plumless", "buckeroo", "Aa", "BB"}, // pairs that collide in common 32-bit hashes
	} {
		scenarios = append(scenarios, func(w *world) {
			w.doubled = story.Failure{Lesson: "Your wallet recognizes the retry of a plain ID. An ID can be any string."}
			for i, id := range ids {
				w.loseReply(w.send(wallet.Deposit{ID: id, Amount: 1 << i}, nil))
			}
			w.crash(w.owner, "")
			for i, id := range ids {
				w.deposit(wallet.Deposit{ID: id, Amount: 1 << i})
			}
			w.audit()
		}, func(w *world) {
			for _, id := range ids {
				w.deposit(wallet.Deposit{ID: id, Amount: 5})
			}
			w.audit()
		})
	}
	return scenarios
}

// hardPauses returns scenarios in which a member is paused for long, or again and again.
func hardPauses() []func(*world) {
	return []func(*world){
		func(w *world) {
			w.deposit(d1)
			w.pauseDuring(d2, func(*attempt) {
				w.others(1)
				story.Advance(maxDelay - time.Minute)
			})
		},
		func(w *world) {
			w.deposit(d1)
			w.pauseDuring(d2, func(*attempt) {
				story.Advance(maxDelay - time.Minute)
				w.others(1)
			})
		},
		func(w *world) {
			w.deposit(d1)
			w.pauseDuring(d2, func(*attempt) {
				for range 5 {
					w.others(1)
					w.crash(w.owner, "")
				}
			})
		},
		func(w *world) {
			w.deposit(d1)
			w.pauseDuring(d2, w.overtake)
		},
	}
}

// overtake lets the owner save before each Save of a, a paused attempt, for as long as its member tries again.
func (w *world) overtake(a *attempt) {
	for range maxDistance {
		w.others(1)
		if w.failure != nil || a.heldBefore != beforeSave {
			return
		}
		w.resume(a.node)
		resumed := time.Now()
		w.release(a.node, at(beforeSave))
		if w.wait(a) != beforeSave {
			return
		}
		w.pause(a)
		if time.Since(resumed) > patience/20 { // a backoff must not outgrow the client's patience
			return
		}
	}
}
