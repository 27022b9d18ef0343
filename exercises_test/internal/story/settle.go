package story

import (
	"context"
	"runtime"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/hang"
)

// Advance moves the bubble's clock forward by d, then waits until every other goroutine is blocked.
// It equals testkit.Advance, but importing testkit links the whole library into the test after every save.
func Advance(d time.Duration) { synctest.Sleep(d) }

// Sleep waits for d or until ctx is done, and reports whether ctx is still live. Unlike [Advance], any goroutine may call it.
func Sleep(ctx context.Context, d time.Duration) bool {
	if d > 0 {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

// Settle waits until every other goroutine in the bubble is blocked, and ends the test
// with f if one of them is blocked on a mutex. In that situation synctest.Wait would
// hang: the bubble's clock cannot advance, and the mutex's holder is itself waiting for
// the clock or for the test. The report starts with where the learner's goroutines are blocked,
// and uses f only if a blocked call may hold the mutex.
//
// The test must register a t.Cleanup that unblocks any goroutines waiting on it, so that
// the bubble can end.
func (s *Story) Settle(f Failure) {
	s.t.Helper()
	if snapshot, locked := awaitBlocked(); locked {
		_, bubble := parseHeader(snapshot)
		found := hang.Examine(snapshot, func(g string) bool { _, where := parseHeader(g); return where == bubble })
		s.Fatal(f.given(found, found.Cause == hang.Held || found.Cause == hang.NoMutex))
	}
}

// Rest is like [Story.Settle], but allows a goroutine to be blocked on a mutex.
func (s *Story) Rest() { awaitBlocked() }

// Rest is like [Story.Rest], for a play.
func (p *Play) Rest() { awaitBlocked() }

// awaitBlocked waits until every other goroutine in the bubble is blocked, and reports whether any is blocked on a mutex.
func awaitBlocked() (snapshot string, locked bool) {
	for settled := false; !settled; settled, locked = parseSnapshot(snapshot) {
		// Runnable goroutines often block after one turn, and a turn for each costs much less than a premature snapshot.
		for range runtime.NumGoroutine() {
			runtime.Gosched()
		}
		snapshot = hang.Snapshot()
	}
	return snapshot, locked
}

// parseSnapshot parses a snapshot and reports whether every other goroutine in the caller's bubble
// is blocked, and whether any is blocked on a mutex. A goroutine's header looks like
// this:
//
//	goroutine 9 [sync.Mutex.Lock, synctest bubble 1]:
//
// A goroutine that is assisting the garbage collector shows no bubble, so goroutines
// without a bubble must be blocked too.
func parseSnapshot(snapshot string) (settled, locked bool) {
	goroutines := strings.Split(snapshot, "\n\n")
	_, bubble := parseHeader(goroutines[0])
	settled = true
	for _, g := range goroutines[1:] {
		switch state, where := parseHeader(g); {
		case where == bubble && hasAnyPrefix(state, "sync.Mutex.", "sync.RWMutex."):
			locked = true
		case where == bubble && !strings.HasSuffix(state, "(durable)"):
			settled = false
		case where == "" && !hasAnyPrefix(state, "chan ", "select", "sync.", "sleep",
			"IO wait", "syscall", "finalizer wait", "cleanup wait"):
			settled = false
		}
	}
	return settled, locked
}

func hasAnyPrefix(s string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(s, prefix) })
}

// parseHeader parses a goroutine's header and returns its state and bubble.
func parseHeader(goroutine string) (state, bubble string) {
	head, _, _ := strings.Cut(goroutine, "]") // profiler labels may follow
	_, head, _ = strings.Cut(head, "[")
	for field := range strings.SplitSeq(head, ", ") {
		switch {
		case strings.HasPrefix(field, "synctest bubble "):
			bubble = field
		case state == "":
			state = field
		}
	}
	return state, bubble
}
