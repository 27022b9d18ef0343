package grain_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type changeStream = *grain.Stream[*shoppb.Change]

// lister is a grain whose Watch method sends n messages and then calls finish.
type lister struct {
	shoppb.CartGrain

	n      int64
	finish func(changeStream) error
}

func (l lister) Watch(ctx grain.Context, _ *shoppb.WatchRequest, stream changeStream) error {
	for i := range l.n {
		if err := errors.Join(stream.Wait(ctx), stream.Send(&shoppb.Change{Revision: i + 1})); err != nil {
			return err
		}
	}
	return l.finish(stream)
}

func TestStream_SentByTheMethod(t *testing.T) {
	closeStream := func(s changeStream) error { s.Close(nil); return nil }
	for _, row := range []struct {
		name    string
		grain   lister
		want    int64
		wantErr error
	}{
		{"more than the buffer", lister{n: 1000, finish: closeStream}, 1000, nil},
		{"followed by an error", lister{n: 3, finish: func(changeStream) error { return errNegative }}, 3, errNegative},
		{"more than the limit", lister{n: 1 << 17, finish: closeStream}, 1 << 16, grain.ErrBehind},
	} {
		t.Run(row.name, func(t *testing.T) {
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				var got int64
				var last error
				for change, err := range shoppb.NewCartGrainClient(c.Node(0).Cluster, "1").Watch(within(t, time.Minute), &shoppb.WatchRequest{}) {
					if last = err; err == nil && change.GetRevision() == got+1 {
						got++
					}
				}
				assert.Equal(t, row.want, got)
				assert.ErrorIs(t, last, row.wantErr)
			}, testkit.WithKinds(shoppb.NewCartKind(func() shoppb.CartGrain { return row.grain })))
		})
	}
}

func TestStream_KeepsGrainActive(t *testing.T) {
	s := newShelf()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		carts := shoppb.NewCartGrainClient(c.Node(0).Cluster, "1")
		_, err := carts.Add(within(t, time.Minute), &shoppb.AddRequest{Item: "tea", Count: 1})
		require.NoError(t, err)
		for _, err := range carts.Watch(within(t, time.Hour), &shoppb.WatchRequest{}) {
			require.NoError(t, err)
			testkit.Advance(time.Minute)
			s.note(func(s *shelf) { assert.Empty(t, s.ends, "deactivated while its stream was open") })
			break
		}
		testkit.Advance(time.Minute)
		s.note(func(s *shelf) { assert.Equal(t, []error{grain.ErrIdle}, s.ends) })
	}, testkit.WithKinds(s.kind(cluster.WithIdleTimeout(10*time.Second))))
}

// slowStore takes a second to save, and can be made to reject saves.
type slowStore struct {
	state.Store

	reject atomic.Bool
	saves  atomic.Int64
}

func (s *slowStore) Save(ctx context.Context, c *driver.Change) error {
	<-time.After(time.Second)
	if s.reject.Load() {
		return state.ErrRefused
	}
	s.saves.Add(1)
	return s.Store.Save(ctx, c)
}

type revision struct{ N int64 }

// savedCart increments a persistent revision in each method, and streams it.
type savedCart struct {
	shoppb.CartGrain

	stream changeStream
}

func (c *savedCart) Watch(ctx grain.Context, _ *shoppb.WatchRequest, stream changeStream) error {
	c.stream = stream
	_, err := c.Add(ctx, &shoppb.AddRequest{Item: ctx.Identity().Identity})
	return err
}

func (c *savedCart) Add(ctx grain.Context, request *shoppb.AddRequest) (*shoppb.AddReply, error) {
	r := state.Of[revision](ctx)
	r.N++
	err := c.stream.Send(&shoppb.Change{Revision: r.N})
	if request.GetItem() == "close" {
		c.stream.Close(nil)
	}
	if request.GetItem() == "fail" {
		return nil, errNegative
	}
	return nil, err
}

func TestStream_WaitsForSave(t *testing.T) {
	for name, reject := range map[string]bool{"save succeeds": false, "save fails": true} {
		t.Run(name, func(t *testing.T) {
			store := &slowStore{Store: memory.New()}
			kind := shoppb.NewCartKind(func() shoppb.CartGrain { return &savedCart{} }, state.Keep(store, state.Type[revision]{}))
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				ctx, carts := within(t, time.Minute), shoppb.NewCartGrainClient(c.AddClient().Cluster, "1")
				added := make(chan error, 1)
				var got []int64
				var last error
				for change, err := range carts.Watch(ctx, &shoppb.WatchRequest{}) {
					if last = err; err != nil {
						break
					}
					assert.Equal(t, store.saves.Load(), change.GetRevision(), "delivered before it was saved")
					if got = append(got, change.GetRevision()); len(got) == 1 {
						store.reject.Store(reject)
						go func() {
							_, err := carts.Add(ctx, &shoppb.AddRequest{Item: "close"})
							added <- err
						}()
					}
				}
				require.NotEmpty(t, got, "error: %v", last)
				if reject {
					assert.Error(t, <-added)
					assert.Equal(t, []int64{1}, got)
					assert.ErrorAs(t, last, new(*grain.InterruptedError))
				} else {
					assert.NoError(t, errors.Join(<-added, last))
					assert.Equal(t, []int64{1, 2}, got)
				}
			}, testkit.WithKinds(kind))
		})
	}
}

// A reader gets the messages of the saved steps in a batch, and none of a step that is rolled back.
func TestStream_OmitsARolledBackStep(t *testing.T) {
	kind := shoppb.NewCartKind(func() shoppb.CartGrain { return &savedCart{} },
		state.Keep(&slowStore{Store: memory.New()}, state.Type[revision]{}), state.BatchCommits())
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		ctx, carts := within(t, time.Minute), shoppb.NewCartGrainClient(c.Node(0).Cluster, "1")
		var got []int64
		var last error
		for change, err := range carts.Watch(ctx, &shoppb.WatchRequest{}) {
			if last = err; err != nil {
				break
			}
			if got = append(got, change.GetRevision()); len(got) == 1 {
				for _, item := range []string{"tea", "pen", "fail"} { // the last two share a batch
					go carts.Add(ctx, &shoppb.AddRequest{Item: item}) //nolint:errcheck // the stream shows the outcome
					testkit.Advance(time.Millisecond)
				}
			}
		}
		assert.Equal(t, []int64{1, 2, 3}, got)
		assert.ErrorAs(t, last, new(*grain.InterruptedError))
	}, testkit.WithKinds(kind))
}

func TestStream_MethodThatSendsAndFailsIsRolledBack(t *testing.T) {
	store := &slowStore{Store: memory.New()}
	kind := shoppb.NewCartKind(func() shoppb.CartGrain { return &savedCart{} }, state.Keep(store, state.Type[revision]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		var errs []error
		for _, err := range shoppb.NewCartGrainClient(c.Node(0).Cluster, "fail").Watch(within(t, time.Minute), &shoppb.WatchRequest{}) {
			errs = append(errs, err)
		}
		require.Len(t, errs, 1)
		require.ErrorIs(t, errs[0], errNegative)
		assert.Zero(t, store.saves.Load())
	}, testkit.WithKinds(kind))
}

// Filters see the call that opens a stream, but none of its control messages.
func TestStream_FiltersSeeOnlyTheCall(t *testing.T) {
	var calls atomic.Int64
	filter := func(next cluster.CallFunc) cluster.CallFunc {
		return func(ctx context.Context, call *cluster.Call) (any, error) {
			calls.Add(1)
			assert.IsType(t, &shoppb.WatchRequest{}, call.Message)
			return next(ctx, call)
		}
	}
	list := lister{n: 100, finish: func(s changeStream) error { s.Close(nil); return nil }}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for _, err := range shoppb.NewCartGrainClient(c.Node(0).Cluster, "1").Watch(within(t, time.Minute), &shoppb.WatchRequest{}) {
			require.NoError(t, err)
		}
		assert.Equal(t, int64(2), calls.Load(), "want one outgoing and one incoming call")
	}, testkit.WithKinds(shoppb.NewCartKind(func() shoppb.CartGrain { return list })),
		testkit.WithConfig(func(_ int, config *cluster.Config) *cluster.Config {
			return config.With(cluster.WithOutgoingFilters(filter), cluster.WithIncomingFilters(filter))
		}))
}
