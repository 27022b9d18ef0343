package instants_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Requests with the same idempotency key take effect once, and get the same reply.
func TestKeys(t *testing.T) {
	play(t, durableSorts, func(s *scene) workload { return &keys{scene: s, replies: make(map[int64][]int64)} })
}

type keys struct {
	*scene
	sent    int64             // each key is sent three times in a row, usually by different bursts
	replies map[int64][]int64 // by key
}

func (w *keys) kinds() []cluster.Kind {
	return []cluster.Kind{w.rawKind(func(ctx actor.Context) {
		if n, ok := ctx.Message().(*number); ok {
			ctx.Respond(wrapperspb.Int64(record(ctx, n.GetValue())))
		}
	})}
}

func (w *keys) target(key int64) cluster.Identity { return w.id(int(key % identities)) }

func (w *keys) burst(t *testing.T, from *cluster.Cluster, _ *rand.Rand) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()

	for range 2 {
		var key int64
		w.locked(func() {
			key = w.sent / 3
			w.sent++
		})

		reply, err := cluster.Request[*number](ctx, from, w.target(key), wrapperspb.Int64(key), cluster.WithIdempotencyKey(fmt.Sprint(key)))
		if !w.excuses(from, err) && assert.NoError(t, err, "key %d", key) {
			w.locked(func() { w.replies[key] = append(w.replies[key], reply.GetValue()) })
		}
	}
}

func (w *keys) check(t *testing.T) {
	positions := make(map[int64]int64) // in the ledger, which is what the handler replies
	for i := range identities {
		for position, key := range w.ledger(t, w.id(i)) {
			assert.NotContains(t, positions, key, "a key took effect twice")
			positions[key] = int64(position + 1)
		}
	}

	assert.NotEmpty(t, w.replies)
	for key, replies := range w.replies {
		assert.Equal(t, slices.Repeat([]int64{positions[key]}, len(replies)), replies, "the replies for key %d", key)
	}
}
