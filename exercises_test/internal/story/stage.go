package story

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/hang"
)

// A stage runs plays, and watches each from outside its bubble. A play that deadlocks therefore fails like any other,
// and only its goroutines are lost.
type stage struct {
	t         *testing.T
	story     *Story
	firstLook time.Duration // when to look for a deadlock; it affects only how soon one is found
}

func newStage(t *testing.T, claim string, seed uint64) *stage {
	t.Helper()
	s := start(t, claim, seed)
	s.before = hang.Snapshot()
	return &stage{t: t, story: s, firstLook: 50 * time.Millisecond}
}

// run calls script with a new play, and returns that play once it has ended or deadlocked.
func (st *stage) run(script func(p *Play)) *Play {
	hang.Progress()
	st.story.Restart()
	p := &Play{story: st.story}
	done := make(chan struct{})
	go func() {
		defer close(done)
		st.bubble(p, script)
	}()

	for wait := st.firstLook; ; wait = min(2*wait, lookInterval) {
		select {
		case <-done:
			return p
		case <-time.After(wait):
		}
		if st.lockedUp(hang.Snapshot()) {
			st.firstLook = time.Millisecond // the shorter scripts will deadlock too
			st.abandon(p, "The last step never finished.")
			return p
		}
	}
}

// bubble runs the script. Package synctest panics if the bubble's goroutines block forever on anything but a mutex.
func (st *stage) bubble(p *Play, script func(p *Play)) {
	defer func() {
		switch value := recover(); {
		case value == nil:
		case strings.Contains(fmt.Sprint(value), "has exited"):
			st.abandon(p, "A goroutine was left running after the last step.")
		default:
			st.abandon(p, "The last step never finished.")
		}
	}()
	synctest.Test(st.t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		p.Ctx, p.t = ctx, t
		p.guard(func() {
			script(p)
			for _, check := range slices.Backward(p.final) {
				check()
			}
		})
	})
}

// lockedUp reports whether all the goroutines of the current play are blocked, and at least one on a mutex.
func (st *stage) lockedUp(snapshot string) (locked bool) {
	for _, g := range strings.Split(snapshot, "\n\n")[1:] {
		switch state, _ := parseHeader(g); {
		case !st.story.startedHere(g):
		case hasAnyPrefix(state, "sync.Mutex.", "sync.RWMutex."):
			locked = true
		case !strings.HasSuffix(state, "(durable)"):
			return false
		}
	}
	return locked
}

// abandon fails p, whose goroutines will never end, and makes the later plays ignore them.
func (st *stage) abandon(p *Play, happened string) {
	snapshot := hang.Snapshot()
	found := hang.Examine(snapshot, st.story.startedHere)
	evidence := cmp.Or(found.Evidence, "None of the blocked goroutines is in your code.")
	p.record(Failure{Happened: happened + " " + evidence, Read: "what-to-write"})

	st.story.mu.Lock()
	defer st.story.mu.Unlock()
	st.story.before = snapshot
}
