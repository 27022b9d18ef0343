package actor_test

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

func TestPublish_DoesNotRetainAnAnsweredFuture(t *testing.T) {
	s := newSystem(t)
	f := s.NewFuture(0)
	f.MarkSent()
	f.Complete("ok")
	assert.NotEmpty(t, s.Publish(f.PID()))
	published := weak.Make(f)
	runtime.GC()
	assert.Nil(t, published.Value())
}

func TestHeldReply_CountsThroughARelayAndBeforeABroadcast(t *testing.T) {
	bubble(t, func(t *testing.T, s *actor.System) {
		internal := s.Internal(hooks.Key{})
		onward := actor.Envelope{}
		s.RequestFuture(s.Spawn(new(journal).puppet("front")), do(func(ctx actor.Context) {
			internal.NoteReply(internal.WithProxySender(ctx, func(any) {}).Sender(), "ok")
			onward = internal.Onward(internal.ExpectCopies(ctx, 2)).Envelope()
		}), time.Second)
		synctest.Wait()
		assert.Nil(t, onward.Sender)
		assert.Equal(t, new(actor.Meta), onward.Meta, "the deadline must be gone")
	})
}
