package remote_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type (
	wanted struct{ What string }
	bill   struct{ Sum float64 }
	secret struct{ Text string }
	order  struct{ Extra any }
)

// When a reply cannot be sent, the caller promptly gets an error that explains the fix.
func TestUnsendableReply(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		types := remote.WithTypes(&wanted{}, bill{}, order{})
		a := start(t, on(n, "a", types, remote.WithMaxMessageBytes(256<<10)))
		b := start(t, on(n, "b", types, remote.WithTypes(secret{})))
		ask := replies(t, a, b, map[string]any{
			"unregistered": &secret{}, "pointer": &bill{}, "value": wanted{}, "field": order{Extra: secret{}}, "nil": nil,
			"text": wrapperspb.String("\xff"), "large": make([]byte, 5<<20), "too large for a": make([]byte, 1<<20),
			"unknown to a": secret{},
		})
		for what, fix := range map[string]string{
			"unregistered": "a pointer", "pointer": "send a value, or register &remote_test.bill{}", "value": "send a pointer, or register remote_test.wanted{}", "field": "field Extra of remote_test.order",
			"nil": "send a message", "text": "UTF-8", "large": "WithMaxMessageBytes", "too large for a": "WithMaxMessageBytes",
			"unknown to a": "remote.WithTypes",
		} {
			reply, err := ask(what)
			assert.Nil(t, reply, what)
			_, own := errors.AsType[*actor.ReplyError](err)
			assert.True(t, own, "%s: got %v, want a ReplyError", what, err)
			require.ErrorIs(t, err, remote.ErrReplyLost, what)
			require.NotErrorIs(t, err, actor.ErrNotDelivered, what)
			assert.ErrorContains(t, err, fix, what)
		}
	})
}

// An error reply is delivered even if its text exceeds the message limit.
func TestErrorWithALongText_Slow(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		long := strings.Repeat("long ", 1<<21)
		errEmpty := errors.New("empty")
		a, b := start(t, on(n, "a", remote.WithMaxMessageBytes(64<<10))), start(t, on(n, "b"))
		ask := replies(t, a, b, map[string]any{
			"error": fmt.Errorf("%s: %w", long, errEmpty), "for a": fmt.Errorf("%s: %w", long[:1<<20], errEmpty),
			"refusal": &actor.RejectedError{Reason: fmt.Errorf("%s: %w", long, actor.ErrMailboxFull), RetryAfter: time.Minute},
			"panic":   &actor.PanicError{Value: long},
		})
		for _, what := range []string{"error", "for a"} {
			_, err := ask(what)
			require.ErrorIs(t, err, errEmpty, what)
			assert.ErrorContains(t, err, "long long", what)
		}
		_, err := ask("refusal")
		refusal, _ := errors.AsType[*actor.RejectedError](err)
		require.ErrorIs(t, err, actor.ErrMailboxFull)
		assert.Equal(t, time.Minute, refusal.RetryAfter)
		_, err = ask("panic")
		_, ok := errors.AsType[*actor.PanicError](err)
		assert.True(t, ok, "got %.100v, want a PanicError", err)
	})
}

func TestStart_RefusesUnsendableFields(t *testing.T) {
	type job struct {
		Name string
		Done chan int
	}
	bubble(t, func(t *testing.T, n *testkit.Network) {
		system := actor.NewSystem()
		r := remote.New(system, on(n, "a", remote.WithTypes(&job{}, order{})))
		require.ErrorContains(t, r.Start(t.Context()), "field Done of remote_test.job")
		require.NoError(t, system.Shutdown(t.Context()))
	})
}

// The sending node logs each unsendable type once.
func TestWarnsAboutUnsendableTypes(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		var log bytes.Buffer
		system := actor.NewSystem(actor.WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
		r := remote.New(system, on(n, "b"))
		require.NoError(t, r.Start(t.Context()))
		a := start(t, on(n, "a"))
		_ = a.spawn(t, "sink", func(actor.Context) {})
		for range 3 {
			system.Send(a.at("sink"), &wanted{})
			system.Send(a.at("sink"), bill{})
		}
		require.NoError(t, r.Stop(t.Context()))
		require.NoError(t, system.Shutdown(t.Context()))
		assert.Equal(t, 2, strings.Count(log.String(), "level=WARN"), log.String())
		assert.Contains(t, log.String(), "remote.WithTypes(&remote_test.wanted{})")
	})
}

// The first callers that overflow the queue get ErrReplyLost. If those errors overflow too, the connection ends.
func TestFullQueueFailsEveryLostReply(t *testing.T) {
	for callers, want := range map[int]error{100: remote.ErrReplyLost, 3000: actor.ErrUnknownOutcome} {
		bubble(t, func(t *testing.T, n *testkit.Network) {
			a, b := start(t, on(n, "a")), start(t, on(n, "b", remote.WithMaxMessageBytes(64<<10), remote.WithQueueBytes(64<<10)))
			n.Shape(testkit.Link{Latency: time.Millisecond, Window: 16 << 10})
			var waiting []actor.Context
			reply := make([]byte, 16_000)
			b.spawn(t, "burst", func(ctx actor.Context) {
				if ctx.Sender() == nil {
					return
				}
				if waiting = append(waiting, ctx); len(waiting) == callers {
					for _, caller := range waiting {
						caller.Respond(reply)
					}
				}
			})
			var futures []*actor.Future
			for range callers {
				futures = append(futures, a.system.RequestFuture(b.at("burst"), "ask", 0))
			}
			testkit.Advance(time.Second)
			failed, wanted := 0, 0
			for _, f := range futures {
				require.True(t, f.Completed(), "one of %d callers is still waiting", callers)
				_, err := f.Result()
				require.NotErrorIs(t, err, actor.ErrNotDelivered)
				if err != nil {
					failed++
				}
				if errors.Is(err, want) {
					wanted++
				}
			}
			assert.Greater(t, wanted, failed/2, "errors that match %v", want) // a few may get through around the end of the connection
		})
	}
}
