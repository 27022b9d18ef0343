package activation

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/watchable"
)

// forwarded is a Forwarder whose messages are confirmed at once.
type forwarded struct {
	mu   sync.Mutex
	sent []any
}

// messages returns what has been forwarded so far.
func (f *forwarded) messages() []any {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.sent)
}

func (f *forwarded) Forward(_ context.Context, _ Identity, _ *actor.PID, e actor.Envelope) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sent = append(f.sent, e.Message)
	return nil
}

func (*forwarded) AwaitForwarded(context.Context, Identity)             {}
func (*forwarded) AwaitOrigin(context.Context, Identity, time.Duration) {}
func (*forwarded) Forwards(Identity) bool                               { return false }
func (*forwarded) Origins() []Identity                                  { return nil }
func (*forwarded) Forwarding() []Identity                               { return nil }

// A local request without a key, such as a reminder, is forwarded only once the new owner has started the grain. That can take
// longer than a leaving member has.
func TestParking_OneWayMessagesDoNotWaitForTheLookupOfARequest(t *testing.T) {
	id, owner := Identity{"user", "a"}, roster.Member{ID: "owner", Address: "10.0.0.2:8090"}
	synctest.Test(t, func(t *testing.T) {
		system, tasks, sent := actor.NewSystem(), background.NewTasks(t.Context()), new(forwarded)
		defer system.Shutdown(t.Context())
		p := NewTable(Config{
			System: system, Tasks: tasks, Forwarding: tasks, Forwarder: sent,
			Roster: roster.New(false, watchable.New(&roster.View{Members: []roster.Member{owner}}), nil, nil),
			Size:   func(any) int { return 1 },
			Forget: func(Identity, *actor.PID) {},
			Route:  func(Identity) (roster.Member, bool) { return owner, true },
			Locate: func(ctx context.Context, _ Identity, _ func(*actor.PID)) error {
				<-ctx.Done()
				return ctx.Err()
			},
		}, nil).Buffer
		reply := system.NewFuture(time.Minute)
		p.Add(id.Grain(), actor.Envelope{Message: "request", Sender: reply.PID()})
		synctest.Wait()

		p.requeue(id, backlogOf(actor.Envelope{Message: 1}, actor.Envelope{Message: 2}), 0, true)
		synctest.Wait()
		assert.Equal(t, []any{1, 2}, sent.messages(), "after the activation has stopped")

		p.Add(id.Grain(), actor.Envelope{Message: 3})
		assert.NoError(t, tasks.Stop(t.Context()))
		assert.Equal(t, []any{1, 2, 3}, sent.messages(), "after the member has stopped")
		_, err := reply.Wait(t.Context())
		assert.ErrorIs(t, err, actor.ErrNotDelivered)
	})
}

func TestParking_PausesOnlyIfTheLookupKeepsReturningAStoppedActivation(t *testing.T) {
	id := Identity{"user", "a"}
	host := roster.Member{ID: "host", Address: "10.0.0.2:8090", Status: roster.Up, Kinds: []string{id.Kind}}
	for stale, pauses := range map[int]bool{1: false, 2: true} {
		synctest.Test(t, func(t *testing.T) {
			system, tasks, sent := actor.NewSystem(), background.NewTasks(t.Context()), new(forwarded)
			defer system.Shutdown(t.Context())
			defer func() { assert.NoError(t, tasks.Stop(t.Context())) }()
			lookups := 0
			p := NewTable(Config{
				System: system, Tasks: tasks, Forwarding: tasks, Forwarder: sent, Errors: noFailures{},
				Roster:      roster.New(false, watchable.New(&roster.View{Members: []roster.Member{host}}), nil, nil),
				Size:        func(any) int { return 1 },
				Check:       func(Identity) error { return nil },
				Forget:      func(Identity, *actor.PID) {},
				Route:       func(Identity) (roster.Member, bool) { return roster.Member{}, false },
				StoreFailed: func(error) bool { return false },
				Locate: func(_ context.Context, _ Identity, found func(*actor.PID)) error {
					if lookups++; lookups <= stale {
						found(PID(id, system.Address()))
					} else {
						found(PID(id, host.Address))
					}
					return nil
				},
			}, nil).Buffer

			p.Add(id.Grain(), actor.Envelope{Message: 1})
			synctest.Wait()
			assert.Equal(t, pauses, len(sent.messages()) == 0, "after %d stale answers", stale)
			synctest.Sleep(retryPause)
			assert.Equal(t, []any{1}, sent.messages())
		})
	}
}

// noFailures is an Errors for tests in which no start fails.
type noFailures struct{ Errors }

func (noFailures) IsFailed(error) bool { return false }
