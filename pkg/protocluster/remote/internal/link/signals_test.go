package link

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// rejectingNode answers every batch with one bounce.
type rejectingNode struct {
	emptyNode
	bounce *remotepb.Signal
}

func (n rejectingNode) Receive(Peer, *wire.Reader) []*remotepb.Signal {
	return []*remotepb.Signal{n.bounce}
}

func TestBounceOfARequestWaitsForRoom(t *testing.T) {
	const deadAfter = 5 * time.Second
	for _, row := range []struct {
		name  string
		event func(*session) // happens after a second
		wait  time.Duration
		want  error
	}{
		{"peer reads", func(s *session) { s.control.take() }, time.Second, nil},
		{"peer stalls", func(*session) {}, deadAfter, wire.ErrUnreachable},
		{"session ends", func(s *session) { s.fail(actor.ErrStopped) }, time.Second, actor.ErrStopped},
		{"node leaves", func(s *session) { close(s.endpoint.leaving) }, time.Second, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				bounce := &remotepb.Signal{Kind: remotepb.Signal_BOUNCE, To: "$future-1"}
				require.True(t, actor.Internal(hooks.Key{}).IsFuture(actor.NewPID("", bounce.To)))
				e := New(rejectingNode{bounce: bounce}, Config{QueueBytes: sizeOf(bounce), DeadAfter: deadAfter})
				s := newSession(e, Peer{Address: "client-x"}, nil, 1)
				read, frame := s.batchHandler(), &incomingFrame{Batch: []byte{}}
				require.NoError(t, read(frame)) // fills the queue
				s.sendWatchSignal(remotepb.Signal_WATCH, Watch{Watched: "a", Watcher: "b"})
				require.False(t, s.hasFailed(), "bounces must leave room for other signals")

				began := time.Now()
				time.AfterFunc(time.Second, func() { row.event(s) })
				require.ErrorIs(t, read(frame), row.want)
				assert.Equal(t, row.wait, time.Since(began))
			})
		})
	}
}
