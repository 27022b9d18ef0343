package remote_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// WhileAwaited observes a caller's cancellation, on whichever node the caller runs.
func TestCancellation(t *testing.T) {
	for _, row := range []struct {
		name      string
		requester string // the calling node
		queue     int    // messages ahead of the request; the first takes a second
		after     time.Duration
	}{
		{"the same node", "b", 0, 100 * time.Millisecond},
		{"another node", "a", 0, 100 * time.Millisecond},
		{"another node, before its request is handled", "a", 1, time.Second},
		{"another node, forwarded by a third", "a", 0, 100 * time.Millisecond},
	} {
		t.Run(row.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n *testkit.Network) {
				nodes := map[string]*node{"a": start(t, on(n, "a")), "b": start(t, on(n, "b"))}
				began, free := time.Now(), make(chan struct{})
				var ended time.Duration
				var why, own error
				nodes["b"].spawn(t, "x", func(ctx actor.Context) {
					switch ctx.Message() {
					case "wait":
						<-free
					case "work":
						awaited, cancel := actor.WhileAwaited(ctx)
						defer cancel()
						<-awaited.Done()
						ended, why, own = time.Since(began), context.Cause(awaited), ctx.Err()
					}
				})
				for range row.queue {
					nodes["a"].system.Send(nodes["b"].at("x"), "wait")
				}
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
				time.AfterFunc(100*time.Millisecond, cancel)
				to := nodes["b"].at("x")
				if strings.Contains(row.name, "third") {
					third, last := start(t, on(n, "c")), to
					third.spawn(t, "y", func(ctx actor.Context) {
						if ctx.Message() == "work" {
							ctx.Forward(last)
						}
					})
					to = third.at("y")
				}
				if _, err := nodes[row.requester].system.Ask(ctx, to, "work"); !errors.Is(err, context.Canceled) {
					t.Errorf("the canceling caller got %v", err)
				}
				testkit.Advance(900 * time.Millisecond)
				close(free)
				testkit.Advance(time.Second)
				if ended < row.after || ended > row.after+50*time.Millisecond || !errors.Is(why, context.Canceled) {
					t.Errorf("the handler's context was done after %v with %v; want %v and context.Canceled", ended, why, row.after)
				}
				if own != nil {
					t.Errorf("the handler's own Context was canceled too: %v", own)
				}
			})
		})
	}
}
