package main

import (
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wallet/wire"
)

const (
	tickInterval = 100 * time.Millisecond
	maxTicks     = 50  // in one call
	maxAnswers   = 300 // from the store, in one call
)

// A watchdog ends the process if a call to the learner's code doesn't return.
//
// It counts its own ticks instead of reading the clock. The process runs one goroutine at a time, so the
// call had a chance to run between any two ticks, and a stalled machine adds only one.
type watchdog struct {
	store   *link
	pause   *pause
	current atomic.Pointer[call]
}

// A call is a call to the learner's code.
type call struct {
	name              string
	answers, failures int64 // the store's counts when the call began
	ticks             int
}

// watch watches a call until the returned function is called.
func (w *watchdog) watch(name string) (done func()) {
	w.current.Store(&call{name: name, answers: w.store.answers.Load(), failures: w.store.failures.Load()})
	return func() { w.current.Store(nil) }
}

func (w *watchdog) run() {
	for range time.Tick(tickInterval) {
		if symptom := w.tick(); symptom != "" {
			emit(wire.Event{Kind: wire.Hung, Text: symptom})
			stacks := make([]byte, 1<<20)
			_, _ = os.Stdout.Write(stacks[:runtime.Stack(stacks, true)])
			os.Exit(1)
		}
	}
}

// tick describes how the current call hangs, or returns "".
func (w *watchdog) tick() string {
	c := w.current.Load()
	if c == nil || w.pause.active.Load() {
		return ""
	}
	waitsForConsul := w.store.pending.Load() > 0 || w.store.failures.Load() > c.failures
	if waitsForAuditor := emitting.Load() > 0; !waitsForConsul && !waitsForAuditor {
		c.ticks++
	}
	switch {
	case w.store.answers.Load()-c.answers > maxAnswers:
		return c.name + " keeps calling the store, and never returns"
	case c.ticks > maxTicks:
		return c.name + " never returns"
	}
	return ""
}
