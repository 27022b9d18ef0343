package persistence_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A scriptedSender is a durable grain that runs the words of each message, and sends to a grain that records what arrives.
type scriptedSender struct {
	node     *cluster.Cluster
	store    *memory.Store
	from, to cluster.Identity

	mu      sync.Mutex
	arrived []string
}

func (s *scriptedSender) run(ctx actor.Context) {
	script, _ := ctx.Message().(string)
	if script == "" {
		return
	}
	node := cluster.FromContext(ctx)
	var err error
	for word := range strings.FieldsSeq(script) {
		switch verb, message, _ := strings.Cut(word, ":"); verb {
		case "change":
			*state.Of[int](ctx)++
		case "send":
			err = errors.Join(err, cluster.Send(ctx, node, s.to, message))
		case "flood":
			for range 5 {
				err = errors.Join(err, cluster.Send(ctx, node, s.to, strings.Repeat(" ", 1<<20)+message))
			}
		case "ask":
			_, failure := cluster.Request[string](ctx, node, s.to, message)
			err = errors.Join(err, failure)
		case "save":
			err = errors.Join(err, state.Save(ctx))
		case "fail":
			err = errors.New("over the limit")
		case "panic":
			panic("over the limit")
		}
	}
	if err != nil {
		ctx.Respond(err)
		return
	}
	ctx.Respond("done")
}

func (s *scriptedSender) record(ctx actor.Context) {
	if m, ok := ctx.Message().(string); ok {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.arrived = append(s.arrived, strings.TrimSpace(m))
		ctx.Respond("recorded")
	}
}

func (s *scriptedSender) take() (arrived []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	arrived, s.arrived = s.arrived, nil
	return arrived
}

func (s *scriptedSender) ask(ctx context.Context, script string, opts ...cluster.CallOption) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	_, err := cluster.Request[string](ctx, s.node, s.from, script, opts...)
	return err
}

// withScriptedSender runs f for a receiver on the sender's member, and for one on another. Both grains are active.
func withScriptedSender(t *testing.T, f func(t *testing.T, s *scriptedSender), filter cluster.Filter, opts ...cluster.KindOption) {
	t.Helper()
	for receiver, name := range []string{"local", "remote"} {
		t.Run(name, func(t *testing.T) {
			s := &scriptedSender{store: memory.New()}
			node := []cluster.Option{cluster.WithKinds(
				cluster.NewKind("sender", actor.PropsFromFunc(s.run), slices.Insert(opts, 0, state.Durable(s.store, state.Type[int]{}))...),
				cluster.NewKind("receiver", actor.PropsFromFunc(s.record), cluster.WithMaxQueuedBytes(2<<20)))}
			if filter != nil {
				node = append(node, cluster.WithIncomingFilters(filter))
			}

			testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
				s.node = c.Add(node...).Cluster
				c.Add(node...)
				testkit.Advance(5 * time.Second)
				on := func(kind string, member int) cluster.Identity {
					for i := 0; ; i++ {
						if id := (cluster.Identity{Kind: kind, Identity: fmt.Sprint(i)}); c.NodeOf(c.Node(0), id) == member {
							return id
						}
					}
				}
				s.from, s.to = on("sender", 0), on("receiver", receiver)
				require.NoError(t, s.ask(t.Context(), "ask:hello"))
				s.take()
				f(t, s)
			}, testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
		})
	}
}

func TestSends_LeaveOnlyWithASave(t *testing.T) {
	withScriptedSender(t, func(t *testing.T, s *scriptedSender) {
		for _, row := range []struct {
			script string
			want   []string
		}{
			{"change send:a send:b", []string{"a", "b"}},
			{"send:a", []string{"a"}},
			{"change send:a fail", nil},
			{"send:a fail", nil},
			{"change send:a panic", nil},
			{"change send:a save send:b fail", []string{"a"}},
			{"change send:a ask:b send:c", []string{"a", "b", "c"}},
			{"change send:a ask:b send:c fail", []string{"a", "b"}},
			{"flood:a fail", nil},                               // it leaves nothing behind
			{"change flood:a", slices.Repeat([]string{"a"}, 5)}, // it exceeds the receiver's room by itself
		} {
			fails := strings.HasSuffix(row.script, "fail") || strings.HasSuffix(row.script, "panic")
			err := s.ask(t.Context(), row.script)
			assert.Equal(t, fails, err != nil, "%s: %v", row.script, err)
			testkit.Advance(time.Second)
			assert.Equal(t, row.want, s.take(), row.script)
		}
	}, nil)
}

func TestSends_LeaveOnceInAnOutage(t *testing.T) {
	withScriptedSender(t, func(t *testing.T, s *scriptedSender) {
		s.store.Down(errors.New("the database is down"))
		time.AfterFunc(6*time.Second, func() {
			assert.Empty(t, s.take())
			s.store.Up()
		})
		require.NoError(t, s.ask(t.Context(), "change send:a"))
		testkit.Advance(time.Second)
		assert.Equal(t, []string{"a"}, s.take())
	}, nil)
}

func TestSends_LeaveOnceIfTheAnswerToTheirSaveIsLost(t *testing.T) {
	loseAnswer := func(s *scriptedSender, outage time.Duration) {
		s.store.LoseAnswers(1)
		time.AfterFunc(time.Nanosecond, func() { s.store.Down(errors.New("the database is down")) })
		time.AfterFunc(outage, s.store.Up)
	}
	t.Run("the caller retries", func(t *testing.T) {
		withScriptedSender(t, func(t *testing.T, s *scriptedSender) {
			loseAnswer(s, 9*time.Second)
			require.NoError(t, s.ask(t.Context(), "change send:a"))
			require.NoError(t, s.ask(t.Context(), "change send:b"))
			testkit.Advance(time.Minute)
			assert.Equal(t, []string{"a", "b"}, s.take())
		}, nil)
	})
	t.Run("the caller gives up", func(t *testing.T) {
		withScriptedSender(t, func(t *testing.T, s *scriptedSender) {
			loseAnswer(s, 10*time.Minute)
			require.Error(t, s.ask(t.Context(), "change send:a"))
			assert.Empty(t, s.take())
			testkit.Advance(11 * time.Minute)
			assert.Equal(t, []string{"a"}, s.take())
		}, nil)
	})
}

func TestSends_AreDroppedIfTheirSaveWasNeverApplied(t *testing.T) {
	withScriptedSender(t, func(t *testing.T, s *scriptedSender) {
		s.store.Down(errors.New("the database is down"))
		require.Error(t, s.ask(t.Context(), "change send:a"))
		s.store.Up()
		testkit.Advance(5 * time.Minute)
		require.NoError(t, s.ask(t.Context(), "change send:b"))
		testkit.Advance(time.Minute)
		assert.Equal(t, []string{"b"}, s.take())
	}, nil)
}

func TestSends_ThatWaitForASaveBlockNoOtherSender(t *testing.T) {
	withScriptedSender(t, func(t *testing.T, s *scriptedSender) {
		s.store.Down(errors.New("the database is down"))
		require.NoError(t, cluster.Send(t.Context(), s.node, s.from, "change flood:a"))
		testkit.Advance(time.Second)
		require.NoError(t, cluster.Send(t.Context(), s.node, s.to, strings.Repeat(" ", 2000)+"b"))
		testkit.Advance(time.Second)
		assert.Equal(t, []string{"b"}, s.take())

		s.store.Up()
		testkit.Advance(10 * time.Second)
		assert.Len(t, s.take(), 5)
	}, nil)
}

func TestSends_LeaveOnceForARepeatedKey(t *testing.T) {
	withScriptedSender(t, func(t *testing.T, s *scriptedSender) {
		for range 2 {
			require.NoError(t, s.ask(t.Context(), "send:a", cluster.WithIdempotencyKey("k")))
		}
		testkit.Advance(time.Second)
		assert.Equal(t, []string{"a"}, s.take())
	}, nil)
}

func TestSends_OfEarlierStepsInABatchPrecedeARequest(t *testing.T) {
	withScriptedSender(t, func(t *testing.T, s *scriptedSender) {
		s.store.Slow(10 * time.Millisecond)
		for _, script := range []string{"change save", "change send:a", "change send:b", "change send:c ask:d"} {
			require.NoError(t, cluster.Send(t.Context(), s.node, s.from, script))
		}
		testkit.Advance(15 * time.Millisecond)
		assert.Empty(t, s.take(), "the batch is being saved")
		testkit.Advance(20 * time.Millisecond)
		assert.Equal(t, []string{"a", "b", "c", "d"}, s.take())
	}, nil, state.BatchCommits())
}

func TestSends_OfARunThatAFilterRepeatsAreDropped(t *testing.T) {
	twice := func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			if call.ID.Kind == "sender" {
				_, _ = next(ctx, call)
			}
			return next(ctx, call)
		}
	}
	withScriptedSender(t, func(t *testing.T, s *scriptedSender) {
		require.NoError(t, s.ask(t.Context(), "change send:a"))
		testkit.Advance(time.Second)
		assert.Equal(t, []string{"a"}, s.take())
	}, twice)
}
