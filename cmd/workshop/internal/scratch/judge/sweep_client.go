package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/internal/trace"
)

// clientTrials returns the part of the sweep that uses everything that the contract allows the client. The longest trial comes first.
func clientTrials() []*trial {
	return []*trial{
		sweepTrial("The client repeats a deposit after a quiet minute.", lateRepeat, "client", "late-repeat"),
		sweepTrial("The client sends 100 deposits, ten at a time, and repeats them before and after a restart.",
			hundred, "client", "hundred"),
		sweepTrial("The client reads the empty wallet, and later sends overlapping deposits to every member.",
			readsFirst, "client", "reads-first"),
		sweepTrial("The client gives up on a deposit while its write is on its way, and repeats it.",
			giveUp(fault{}, true), "client", "gives-up-early"),
		sweepTrial("The client gives up on a deposit while the answer to its write is on its way, and repeats it.",
			giveUp(fault{response: true}, true), "client", "gives-up"),
		sweepTrial("The client gives up on a deposit just after its write, and repeats it.",
			giveUp(fault{response: true}, false), "client", "gives-up-late"),
	}
}

func lateRepeat(w *world) {
	w.begin()
	w.echo.Store(true)
	sleep(w.ctx, time.Minute+time.Second)
	w.deposit(d10)
	w.deposit(d1)
}

func readsFirst(w *world) {
	w.measured() // or verify would pause for it
	w.echo.Store(true)
	for range names {
		w.start(nil)
	}
	w.read()
	w.readAll()
	owner := w.deposit(d1)
	w.expireCopies(owner)
	w.readAll()
	w.overlap()
	w.verify(owner.name, nil)
}

// hundred sends deposits whose ids don't ascend, and are parts of earlier ones. Every batch has the same amounts, which are powers
// of two, so that a balance shows which of them it lacks. A slow member gets fewer batches.
func hundred(w *world) {
	const atOnce = 10
	w.begin()
	w.echo.Store(true)
	var deposits []request
	for n := maxDeposits - 1; n > 0; n-- {
		deposits = append(deposits, request{fmt.Sprint("k", n), 1 << (n % atOnce)})
	}
	depositAll := func(limit time.Duration) {
		end := time.Now().Add(limit)
		for batch := range slices.Chunk(deposits, atOnce) {
			if time.Now().Before(end) {
				w.insist(batch...)
				w.read()
			}
		}
	}
	depositAll(30 * time.Second)
	w.deposit(d1)
	depositAll(5 * time.Second)
	w.restart(len(names))
	w.deposit(d1)
	depositAll(5 * time.Second)
}

// giveUp returns a script in which the client gives up on a deposit while its write is held, or else just afterward.
func giveUp(f fault, whileHeld bool) func(*world) {
	return func(w *world) {
		w.echo.Store(true)
		w.impatient.Store(true)
		m, _ := w.beginPair()
		w.expireCopies(m)
		w.readAll()
		ctx, cancel := context.WithCancel(w.ctx)
		defer cancel()
		t := &trap{fault: f, kind: write, exceptLocks: true}
		w.catchWithin(ctx, m, d10, t)
		if !whileHeld {
			w.release(t)
		}
		w.note(trace.Event{Lane: clientLane, Kind: trace.Fault, Text: "gives up"}, "the client gives up on %v", d10)
		cancel()
		sleep(w.ctx, retryDelay/2)
		w.post(m, d10)
		sleep(w.ctx, retryDelay/2)
		w.release(t)
		w.verify(m.name, nil)
	}
}
