package outbox_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/statefixture"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A longInbox is a letterbox with so many blocked senders that a read looks only for the senders that it names. Each message
// takes a millisecond. The letterbox stashes "stash", and handles "wait" in a continuation.
type longInbox struct {
	*postOffice

	saves   int
	handled sync.Map // *atomic.Int64 by message
}

func runLongInbox(t *testing.T, f func(l *longInbox)) {
	t.Helper()
	l := new(longInbox)
	runLetterbox(t, state.Type[Letters]{}, func(ctx actor.Context, text string) {
		_ = statefixture.Work(ctx, time.Millisecond)
		switch l.counter(text).Add(1); text {
		case "stash":
			ctx.Stash()
		case "wait":
			after(ctx, 100*time.Millisecond, func() { ctx.Respond(true) })
		default:
			ctx.Respond(true)
		}
	}, func(o *postOffice) {
		l.postOffice = o
		l.block("a", 100)
		f(l)
	})
}

func (l *longInbox) counter(text string) *atomic.Int64 {
	n, _ := l.handled.LoadOrStore(text, new(atomic.Int64))
	return n.(*atomic.Int64)
}

func (l *longInbox) message(from, text string) driver.Message {
	name, data, err := l.Node.Remote().Types().Encode(text)
	require.NoError(l, err)
	return driver.Message{From: cluster.Identity{Kind: "account", Identity: from}, To: letterbox, Due: time.Now(), Wake: scan.Immediately(),
		Payload: driver.Payload{Type: name, Data: data}}
}

// save stores messages as if their notifications were lost.
func (l *longInbox) save(messages ...driver.Message) {
	l.saves++
	for i := range messages {
		messages[i].ID = fmt.Sprint(l.saves, "n", i)
	}
	require.NoError(l, l.store.Save(l.Context(), &driver.Change{ID: box(fmt.Sprint(l.saves)), Version: 1, Posted: messages}))
}

// block adds n senders whose second message is behind a parked one.
func (l *longInbox) block(prefix string, n int) {
	var messages []driver.Message
	for i := range n {
		m := l.message(fmt.Sprint(prefix, i), "blocked")
		parked := m
		parked.Attempts, parked.Wake = 10, time.Time{}
		messages = append(messages, parked, m)
	}
	l.save(messages...)
}

func (l *longInbox) wantHandled(within time.Duration, text string, n int) {
	l.Helper()
	testkit.Advance(within)
	assert.EqualValues(l, n, l.counter(text).Load(), text)
}

func TestLongInbox_NeedsNoSweep(t *testing.T) {
	runLongInbox(t, func(l *longInbox) {
		l.postFrom("ada", append([]string{"wait"}, slices.Repeat([]string{"successor"}, 20)...)...)
		l.wantHandled(200*time.Millisecond, "successor", 20)
		l.postFrom("bob", slices.Repeat([]string{"page"}, 100)...)
		l.wantHandled(200*time.Millisecond, "page", 100)
		l.save(l.message("cy", "unnamed"))
		outbox.Notify(l.Node.Cluster, letterbox) // as from an earlier release
		l.wantHandled(10*time.Millisecond, "unnamed", 1)
	})
}

func TestLongInbox_BusySenderStarvesNoOther(t *testing.T) {
	runLongInbox(t, func(l *longInbox) {
		for i := range 100 {
			l.postFrom("busy", slices.Repeat([]string{"busy"}, 5)...)
			l.postFrom(fmt.Sprint("quiet", i), "quiet")
		}
		for range 8 {
			l.postFrom("busy", slices.Repeat([]string{"busy"}, 200)...)
			testkit.Advance(100 * time.Millisecond)
		}
		l.wantHandled(0, "quiet", 100)
		l.wantHandled(2*time.Second, "busy", 2100)
	})
}

// The stashed message is always deliverable and precedes the others by more than a page of the sweep. The timers
// have the receiver notified in every sweep.
func TestLongInbox_SweepNamesEverySender(t *testing.T) {
	runLongInbox(t, func(l *longInbox) {
		l.postFrom("a", "stash")
		l.block("b", 1100)
		l.Do(func(ctx actor.Context) {
			for i := range 40 {
				state.Post(ctx, letterbox, "timer", state.After(time.Duration(1+i)*time.Second/2))
			}
		})
		testkit.Advance(5 * time.Second)
		var lost []driver.Message
		for i := range 100 {
			lost = append(lost, l.message(fmt.Sprint("c", i), "lost"))
		}
		l.save(lost...)
		l.wantHandled(6*time.Second, "lost", 100)
		l.wantHandled(15*time.Second, "timer", 40)
		l.wantHandled(0, "blocked", 0)
	})
}

// A searchCounter counts the reads that may have to visit every sender.
type searchCounter struct {
	*memory.Store

	searches atomic.Int64
}

func (s *searchCounter) Inbox(ctx context.Context, q driver.InboxQuery) (driver.InboxPage, error) {
	if q.Search == nil {
		s.searches.Add(1)
	}
	return s.Store.Inbox(ctx, q)
}

func TestPost_NamesItsSender(t *testing.T) {
	store := &searchCounter{Store: memory.New()}
	var handled atomic.Int64
	sweepTest(t, store, func(ctx actor.Context, _ string) {
		if _, ok := ctx.Message().(string); ok {
			after(ctx, time.Millisecond, func() { handled.Add(1) })
		}
	}, func(t *testing.T, _ *testkit.Cluster, send func(statefixture.Step)) {
		send(func(ctx actor.Context) {
			for range 100 {
				state.Post(ctx, box("bob"), "hello")
			}
		})
		testkit.Advance(500 * time.Millisecond)
		assert.EqualValues(t, 100, handled.Load())
		assert.Zero(t, store.searches.Load())
	})
}
