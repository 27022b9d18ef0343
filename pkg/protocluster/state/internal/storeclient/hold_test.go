package storeclient_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

var errReadOnly = fmt.Errorf("%w: the database is read-only", actor.ErrNotDelivered)

// An outage is a cluster of counters whose store can fail in several ways.
type outage struct {
	*testkit.Cluster
	*memory.Store

	t            *testing.T
	fail         atomic.Pointer[func(identity string) error] // decides the result of a save
	noPings      atomic.Bool
	saves, pings atomic.Int64
}

const outageGrains = 20

func (o *outage) Save(ctx context.Context, c *driver.Change) error {
	o.saves.Add(1)
	if fail := o.fail.Load(); fail != nil && (*fail)(c.ID.Identity) != nil {
		return (*fail)(c.ID.Identity)
	}
	return o.Store.Save(ctx, c)
}

func (o *outage) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	if id.Identity == "protocluster.ping" {
		if o.pings.Add(1); o.noPings.Load() {
			return driver.Record{}, errors.New("unknown identity")
		}
	}
	return o.Store.Load(ctx, id, token)
}

// withOutage runs f once all counters are active.
func withOutage(t *testing.T, members int, f func(t *testing.T, o *outage)) {
	t.Helper()
	o := &outage{Store: memory.New()}
	kind := cluster.NewKind("counter", counter(), state.Keep(o, state.Type[int]{}))
	testkit.Run(t, members, func(t *testing.T, c *testkit.Cluster) {
		o.Cluster, o.t = c, t
		for i := range outageGrains {
			_, err := c.Node(0).Locate(t.Context(), counterID(i))
			require.NoError(t, err)
		}
		f(t, o)
	}, testkit.WithKinds(kind), testkit.WithLookup(partition.New()), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

func counterID(i int) cluster.Identity {
	return cluster.Identity{Kind: "counter", Identity: strconv.Itoa(i)}
}

// failSaves makes the saves that only selects fail with err. If only is nil, all of them fail.
func (o *outage) failSaves(err error, only func(identity string) bool) {
	o.fail.Store(new(func(identity string) error {
		if only == nil || only(identity) {
			return err
		}
		return nil
	}))
}

// add sends each counter n messages.
func (o *outage) add(n int) {
	for i := range n * outageGrains {
		require.NoError(o.t, cluster.Send(o.t.Context(), o.Node(0).Cluster, counterID(i%outageGrains), 1))
	}
}

// sum returns the sum of the stored counts.
func (o *outage) sum() (sum int) {
	for i := range outageGrains {
		record, err := o.Store.Load(o.t.Context(), counterID(i), actor.Token{})
		require.NoError(o.t, err)
		n, _ := strconv.Atoi(string(record.State.JSON)) // zero if nothing is stored
		sum += n
	}
	return sum
}

func TestHold_OutlastsAFailureWithoutLoadingTheStore(t *testing.T) {
	const seconds = 30
	for _, row := range []struct {
		name     string
		begin    func(o *outage)
		saves    int64 // at most, in those seconds
		recovery time.Duration
	}{
		{name: "down", begin: func(o *outage) { o.Down(nil) }, saves: 3, recovery: time.Second},
		{name: "silent", begin: func(o *outage) { o.Slow(time.Hour) }, saves: 3, recovery: 5 * time.Second},
		{name: "read-only", begin: func(o *outage) { o.failSaves(errReadOnly, nil) }, saves: 2 * seconds, recovery: time.Second},
		{name: "down, and never answers a ping", begin: func(o *outage) { o.Down(nil); o.noPings.Store(true) }, saves: 3,
			recovery: 11 * time.Second},
	} {
		t.Run(row.name, func(t *testing.T) {
			withOutage(t, 1, func(t *testing.T, o *outage) {
				row.begin(o)
				o.add(3)
				testkit.Advance(5 * time.Second)
				saves, pings := o.saves.Load(), o.pings.Load()
				testkit.Advance(seconds * time.Second)
				assert.LessOrEqual(t, o.saves.Load()-saves, row.saves, "saves")
				assert.LessOrEqual(t, o.pings.Load()-pings, int64(2*seconds), "pings")

				o.Up()
				o.Slow(0)
				o.fail.Store(nil)
				testkit.Advance(row.recovery)
				assert.Equal(t, 3*outageGrains, o.sum())
			})
		})
	}
}

func TestHold_LetsASavePassThoseThatKeepFailing(t *testing.T) {
	for name, row := range map[string]struct {
		err    error
		within time.Duration
	}{"locked rows": {errLocked, time.Second}, "other failures": {errReadOnly, outageGrains * time.Second / 2}} {
		t.Run(name, func(t *testing.T) {
			withOutage(t, 1, func(t *testing.T, o *outage) {
				o.failSaves(row.err, nil)
				o.add(1)
				testkit.Advance(10 * time.Second)
				o.failSaves(row.err, func(identity string) bool { return identity != "7" })
				testkit.Advance(row.within)
				assert.Equal(t, 1, o.sum())
				assert.Equal(t, errors.Is(row.err, errLocked), o.pings.Load() == 0, "a lock is no outage, so it needs no pings")
			})
		})
	}
}

func TestHold_DelaysOnlyTheMoveOfItsOwnGrain(t *testing.T) {
	withOutage(t, 1, func(t *testing.T, o *outage) {
		o.failSaves(errLocked, nil)
		o.add(2)
		joined := o.Add()
		testkit.Advance(15 * time.Second)
		for i := range outageGrains {
			_, err := joined.Locate(t.Context(), counterID(outageGrains+i))
			require.NoError(t, err)
		}

		o.fail.Store(nil)
		testkit.Advance(10 * time.Second)
		assert.Equal(t, 2*outageGrains, o.sum())
	})
}

func TestHold_InALeave(t *testing.T) {
	const deadline, each = 10 * time.Second, 3
	for name, lasts := range map[string]time.Duration{"the store returns in time": 7 * time.Second, "too late": 12 * time.Second} {
		t.Run(name, func(t *testing.T) {
			withOutage(t, 2, func(t *testing.T, o *outage) {
				lost := 0
				for i := range outageGrains {
					if lasts > deadline && o.NodeOf(o.Node(0), counterID(i)) == 1 {
						lost++
					}
				}
				o.failSaves(errReadOnly, nil)
				time.AfterFunc(lasts, func() { o.fail.Store(nil) })
				o.add(each)
				testkit.Advance(time.Millisecond)

				ctx, cancel := context.WithTimeout(t.Context(), deadline)
				defer cancel()
				if err := o.Node(1).Leave(ctx); lasts < deadline {
					require.NoError(t, err)
				} else {
					require.ErrorContains(t, err, fmt.Sprintf("lost %d one-way messages", lost))
					require.NoError(t, ctx.Err(), "it must pass the other messages on in time")
				}
				testkit.Advance(10 * time.Second)
				assert.Equal(t, each*outageGrains-lost, o.sum())
			})
		})
	}
}

func TestHold_DoesNotDelayClose(t *testing.T) {
	withOutage(t, 1, func(t *testing.T, o *outage) {
		o.Down(nil)
		o.add(1)
		testkit.Advance(10 * time.Second)
		began := time.Now()
		require.ErrorContains(t, o.Node(0).Close(), "lost 20 one-way messages")
		assert.Less(t, time.Since(began), 3*time.Second)
	})
}
