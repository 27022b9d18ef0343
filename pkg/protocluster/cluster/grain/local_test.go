package grain_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// withBacklog serves streams that begin with n messages and stay open. It stores the latest in stream.
func withBacklog(n int64, stream *changeStream) testkit.ClusterOption {
	list := lister{n: n, finish: func(s changeStream) error { *stream = s; return nil }}
	return testkit.WithKinds(shoppb.NewCartKind(func() shoppb.CartGrain { return list }))
}

func TestLocalStream_CancellationEndsABacklog(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var received int
		var last error
		for _, last = range shoppb.NewCartGrainClient(c.Node(0).Cluster, "1").Watch(ctx, nil) {
			received++
			cancel()
		}
		require.ErrorIs(t, last, context.Canceled)
		assert.Less(t, received, 100)
	}, withBacklog(5000, new(changeStream)))
}

func TestLocalStream_BacklogExtendsTheBufferUntilItIsRead(t *testing.T) {
	const backlog = 500
	for _, read := range []int64{1, backlog} {
		var stream changeStream
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			room := 0
			for change, err := range shoppb.NewCartGrainClient(c.Node(0).Cluster, "1").Watch(within(t, time.Minute), nil) {
				require.NoError(t, err)
				if change.GetRevision() == read {
					testkit.Advance(time.Second)
					for stream.Send(&shoppb.Change{}) == nil {
						room++
					}
					break
				}
			}
			assert.InDelta(t, 80+4096, room, 1, "after %d messages", read)
		}, withBacklog(backlog, &stream))
	}
}

// closingCart's Add changes the state and closes the stream, without sending anything.
type closingCart struct{ savedCart }

func (c *closingCart) Add(ctx grain.Context, _ *shoppb.AddRequest) (*shoppb.AddReply, error) {
	state.Of[revision](ctx).N++
	c.stream.Close(nil)
	return &shoppb.AddReply{}, nil
}

// The reader asks for its next message during a save that then fails.
func TestLocalStream_HidesUnsavedOutput(t *testing.T) {
	for name, newCart := range map[string]func() shoppb.CartGrain{
		"message": func() shoppb.CartGrain { return &savedCart{} },
		"end":     func() shoppb.CartGrain { return &closingCart{} },
	} {
		t.Run(name, func(t *testing.T) {
			store := &slowStore{Store: memory.New()}
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				ctx, carts := within(t, time.Minute), shoppb.NewCartGrainClient(c.Node(0).Cluster, "1")
				var last error
				for change, err := range carts.Watch(ctx, nil) {
					if last = err; err != nil {
						break
					}
					require.Equal(t, int64(1), change.GetRevision(), "delivered before it was saved")
					store.reject.Store(true)
					go carts.Add(ctx, &shoppb.AddRequest{}) //nolint:errcheck // the stream shows the outcome
					testkit.Advance(time.Millisecond)
				}
				assert.ErrorAs(t, last, new(*grain.InterruptedError))
			}, testkit.WithKinds(shoppb.NewCartKind(newCart, state.Keep(store, state.Type[revision]{}))))
		})
	}
}

func TestLocalStream_WaitingReaderLearnsOfTheEnd(t *testing.T) {
	for closeAfter, want := range map[time.Duration]error{time.Second: nil, time.Hour: context.DeadlineExceeded} {
		var stream changeStream
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			var last error
			for _, last = range shoppb.NewCartGrainClient(c.Node(0).Cluster, "1").Watch(within(t, 2*time.Second), nil) {
				timer := time.AfterFunc(closeAfter, func() { stream.Close(nil) })
				t.Cleanup(func() { timer.Stop() })
			}
			assert.ErrorIs(t, last, want)
		}, withBacklog(1, &stream))
	}
}
