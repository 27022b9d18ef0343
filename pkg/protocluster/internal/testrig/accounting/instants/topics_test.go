package instants_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A subscriber gets the messages of each publisher in order and at most once. It misses none, unless a member is killed.
func TestTopics(t *testing.T) {
	play(t, []sort{gossiped, eventual, strict}, func(s *scene) workload {
		return &topics{scene: s, received: make(map[subscription][]int64)}
	})
}

// Each identity subscribes to the topic of the same name, and so does a plain actor. The calls are the publications.
type topics struct {
	callLog
	received map[subscription][]int64
}

type subscription struct {
	id    cluster.Identity
	plain bool
}

func (w *topics) kinds() []cluster.Kind { return []cluster.Kind{w.rawKind(w.receive), pubsub.Kind()} }

func (w *topics) receive(ctx actor.Context) {
	if n, ok := ctx.Message().(*number); ok {
		_, virtual := cluster.IdentityOf(ctx)
		s := subscription{w.call(n).id, !virtual}
		w.locked(func() { w.received[s] = append(w.received[s], n.GetValue()) })
	}
}

func (w *topics) setUp(t *testing.T) {
	node := w.survivor()
	plain := node.System().Spawn(actor.PropsFromFunc(w.receive))
	for i := range identities {
		id := w.id(i)
		require.NoError(t, pubsub.Subscribe(t.Context(), node, id.Identity, plain))
		require.NoError(t, pubsub.SubscribeIdentity(t.Context(), node, id.Identity, id))
	}
}

func (w *topics) burst(t *testing.T, from *cluster.Cluster, random *rand.Rand) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	id := w.anyID(random)

	var previous *call
	for range 3 {
		c := &call{id: id, previous: previous}
		w.returned(c, from, pubsub.Publish(ctx, from, id.Identity, w.add(c)))
		previous = c
	}
}

func (w *topics) check(t *testing.T) {
	recovered := len(w.all) // the number of the first publication after the event
	for i := range identities {
		id := w.id(i)
		require.NoError(t, pubsub.Publish(t.Context(), w.survivor(), id.Identity, w.add(&call{id: id})))
	}
	testkit.Advance(beat)

	w.mu.Lock()
	defer w.mu.Unlock()
	for n, c := range w.all {
		mayLose := w.event == kill && n < recovered
		if c.err != nil && !c.excused && w.event != kill {
			t.Errorf("%v failed", c)
		}
		for _, s := range []subscription{{c.id, true}, {c.id, false}} {
			received := w.received[s]
			at := slices.Index(received, int64(n))
			isPrevious := func(n int64) bool { return w.all[n] == c.previous && c.previous.err == nil }
			switch {
			case at < 0 && c.err == nil && !mayLose:
				t.Errorf("%+v missed %d; dead letters: %v", s, n, w.reasons(int64(n)))
			case at >= 0 && slices.Contains(received[at+1:], int64(n)):
				t.Errorf("%+v received %d twice", s, n)
			case at >= 0 && slices.ContainsFunc(received[at+1:], isPrevious):
				t.Errorf("%+v received %d ahead of its publisher's previous message: %v", s, n, received)
			}
		}
	}
}
