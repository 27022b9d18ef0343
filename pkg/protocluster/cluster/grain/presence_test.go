package grain_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A scriptedCart runs the functions of a test as its methods.
type scriptedCart struct {
	shoppb.CartGrain

	watch func(grain.Context, changeStream) error
	add   func(grain.Context)
}

func (c *scriptedCart) Watch(ctx grain.Context, _ *shoppb.WatchRequest, stream changeStream) error {
	return c.watch(ctx, stream)
}

// Add returns the stored revision.
func (c *scriptedCart) Add(ctx grain.Context, r *shoppb.AddRequest) (*shoppb.AddReply, error) {
	if r.GetItem() != "" {
		c.add(ctx)
	}
	return &shoppb.AddReply{Count: state.Of[revision](ctx).N}, nil
}

func (c scriptedCart) kind() cluster.Kind {
	return shoppb.NewCartKind(func() shoppb.CartGrain { return new(c) }, state.Durable(memory.New(), state.Type[revision]{}))
}

// drain reads a stream to its end, and returns the number of its messages and its error.
func drain(ctx context.Context, node *testkit.Node, identity string) (n int, err error) {
	for _, err := range shoppb.NewCartGrainClient(node.Cluster, identity).Watch(ctx, nil) {
		if err != nil {
			return n, err
		}
		n++
	}
	return n, nil
}

func TestStream_OnEnd(t *testing.T) {
	count := func(ctx grain.Context) error {
		state.Of[revision](ctx).N++
		return nil
	}
	keep := func(ctx grain.Context, s changeStream) error {
		s.OnEnd(ctx, count)
		return nil
	}
	for name, row := range map[string]struct {
		watch   func(grain.Context, changeStream) error
		add     func(grain.Context) // runs while the stream is open
		isolate bool                // the reader's node vanishes instead of leaving its loop
		want    int64
	}{
		"the reader leaves":   {watch: keep, want: 1},
		"the reader vanishes": {watch: keep, isolate: true, want: 1},
		"the grain closes it": {want: 1, watch: func(ctx grain.Context, s changeStream) error {
			defer s.Close(nil)
			return keep(ctx, s)
		}},
		"the method fails": {want: 1, watch: func(ctx grain.Context, s changeStream) error {
			return errors.Join(keep(ctx, s), errNegative)
		}},
		"it has already ended": {want: 1, watch: func(ctx grain.Context, s changeStream) (err error) {
			s.Close(nil)
			var stop func()
			stop, err = grain.Every(ctx, time.Second, func(ctx grain.Context) error {
				stop()
				return keep(ctx, s)
			})
			return err
		}},
		"one of two callbacks fails": {want: 1, watch: func(ctx grain.Context, s changeStream) error {
			s.OnEnd(ctx, func(ctx grain.Context) error { return errors.Join(count(ctx), errNegative) })
			return keep(ctx, s)
		}},
		"the grain stops":    {watch: keep, add: func(ctx grain.Context) { ctx.Stop(ctx.Self()) }},
		"the grain restarts": {watch: keep, add: func(grain.Context) { panic("test panic") }},
	} {
		t.Run(name, func(t *testing.T) {
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				var deadLetters atomic.Int32
				c.Node(0).System().Events().Subscribe(func(event any) {
					if letter, ok := event.(*actor.DeadLetter); ok && grains.IsPrivate(letter.Message) {
						deadLetters.Add(1)
					}
				})
				cart, client := shoppb.NewCartGrainClient(c.Node(0).Cluster, "1"), c.AddClient()
				ctx, leave := context.WithCancel(t.Context())
				defer leave()
				go drain(ctx, client, "1") //nolint:errcheck // the state shows the outcome
				testkit.Advance(2 * time.Second)

				if row.add != nil {
					_, _ = cart.Add(within(t, time.Minute), &shoppb.AddRequest{Item: "tea"})
				}
				if row.isolate {
					c.Partition(0, 1)
				} else {
					leave()
				}
				testkit.Advance(time.Minute)
				assert.Zero(t, deadLetters.Load())

				pid, err := c.Node(0).Locate(t.Context(), cluster.Identity{Kind: "shop.Cart", Identity: "1"})
				require.NoError(t, err)
				require.NoError(t, c.Node(0).System().StopAndWait(t.Context(), pid))
				saved, err := cart.Add(within(t, time.Minute), &shoppb.AddRequest{})
				require.NoError(t, err)
				assert.Equal(t, row.want, saved.GetCount())
			}, testkit.WithKinds(scriptedCart{watch: row.watch, add: row.add}.kind()))
		})
	}
}

// A room that announces each arrival interrupts no reader when all of them arrive at once.
func TestStream_BurstOfArrivals(t *testing.T) {
	const readers = 150
	for _, remote := range []bool{false, true} {
		var streams []changeStream
		announce := func(_ grain.Context, s changeStream) error {
			streams = slices.DeleteFunc(append(streams, s), func(s changeStream) bool { return s.Send(&shoppb.Change{}) != nil })
			return nil
		}
		testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
			node := c.Node(0)
			if remote {
				node = c.AddClient()
			}
			c.Network.Shape(testkit.Link{Latency: 250 * time.Microsecond})
			var received atomic.Int64
			var wg sync.WaitGroup
			for range readers {
				wg.Go(func() {
					n, err := drain(within(t, 10*time.Second), node, "1")
					assert.ErrorIs(t, err, context.DeadlineExceeded)
					received.Add(int64(n))
				})
			}
			wg.Wait()
			assert.EqualValues(t, readers*(readers+1)/2, received.Load())
		}, testkit.WithKinds(scriptedCart{watch: announce}.kind()))
	}
}

func TestStream_BoundsWhatAStalledReaderCosts(t *testing.T) {
	const buffer = 80
	for name, row := range map[string]struct {
		bytes int
		pause time.Duration
		want  int
	}{
		"small messages": {want: buffer + 4096},
		"large messages": {bytes: 100 << 10, want: buffer + 10},
		"a steady flow":  {pause: time.Second, want: buffer + 11},
	} {
		t.Run(name, func(t *testing.T) {
			var stream changeStream
			watch := func(_ grain.Context, s changeStream) error {
				stream = s
				return s.Send(&shoppb.Change{})
			}
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				sent, received, last := 0, 0, error(nil)
				for _, err := range shoppb.NewCartGrainClient(c.Node(0).Cluster, "1").Watch(t.Context(), nil) {
					testkit.Advance(0)
					for received == 0 && stream.Send(&shoppb.Change{Item: strings.Repeat("x", row.bytes)}) == nil {
						sent++
						testkit.Advance(row.pause)
					}
					if last = err; err == nil {
						received++
					}
				}
				assert.Equal(t, row.want, sent)
				assert.Equal(t, 1+sent, received)
				assert.ErrorIs(t, last, grain.ErrBehind)
			}, testkit.WithKinds(scriptedCart{watch: watch}.kind()))
		})
	}
}

// A reader's last requests for messages may arrive after the news that it has stopped.
func TestStream_EndIsNoRejection(t *testing.T) {
	watch := func(_ grain.Context, s changeStream) error {
		defer s.Close(nil)
		return errors.Join(s.Send(&shoppb.Change{}), s.Send(&shoppb.Change{Revision: 1}), s.Send(&shoppb.Change{}))
	}
	for name, leaveAt := range map[string]int64{"the grain closes it": -1, "the reader leaves": 1} {
		t.Run(name, func(t *testing.T) {
			testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
				c.Network.Shape(testkit.Link{Latency: time.Millisecond})
				for i := range 50 {
					for change, err := range shoppb.NewCartGrainClient(c.Node(0).Cluster, fmt.Sprint(i)).Watch(t.Context(), nil) {
						require.NoError(t, err)
						if change.GetRevision() == leaveAt {
							break
						}
					}
				}
				testkit.Advance(5 * time.Second)
				for _, node := range c.Nodes() {
					assert.Empty(t, node.Remote().Internal(hooks.Key{}).Rejected())
				}
			}, testkit.WithKinds(scriptedCart{watch: watch}.kind()))
		})
	}
}
