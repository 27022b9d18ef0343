package storeclient_test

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
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// withClient runs f with the client of an identity, in virtual time.
func withClient(t *testing.T, f func(t *testing.T, client *storeclient.Client)) {
	t.Helper()
	var client storeclient.Client
	store := memory.New()
	kind := cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			var err error
			client, err = storeclient.NewBackend(store).ForActor(ctx, nil)
			assert.NoError(t, err)
		}
	}), state.Durable(store, state.Type[int]{}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		_, err := c.Node(0).Locate(t.Context(), kind.ID("ada"))
		require.NoError(t, err)
		testkit.Advance(time.Second)
		f(t, &client)
	}, testkit.WithKinds(kind), testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

// A write is one attempt to save.
type write = func(ctx context.Context) error

// hangs returns a write that times out with err.
func hangs(err error) write {
	return func(ctx context.Context) error { <-ctx.Done(); return err }
}

// takes returns a write that returns err after d, whatever its timeout.
func takes(d time.Duration, err error) write {
	return func(context.Context) error { <-time.After(d); return err }
}

// needs returns a write that succeeds if it has d to do so.
func needs(d time.Duration) write {
	return func(ctx context.Context) error {
		background.Sleep(ctx, d)
		return ctx.Err()
	}
}

// A host lets a call be retried until the given time.
type host struct {
	grains.Activation

	until time.Time
}

func (h host) RetryBudget() time.Duration { return max(time.Until(h.until), 0) }

func (host) CancelEviction() {}

func (host) Stall(func() error) (end func()) { return func() {} }

func (host) NoteLoss() {}

// retryingFor returns the context of an activation that gives up after d.
func retryingFor(ctx context.Context, d time.Duration) context.Context {
	return context.WithValue(ctx, grains.ActivationKey{}, host{until: time.Now().Add(d)})
}

// retrying returns the context of an activation that outlasts the test.
func retrying(t *testing.T) context.Context {
	t.Helper()
	return retryingFor(t.Context(), time.Hour)
}

func TestWriteUntilAnswered_WhileOtherSavesMakeProgress(t *testing.T) {
	const round = storeclient.Timeout
	unknown, unsent := errors.New("no response"), fmt.Errorf("%w: no connection", actor.ErrNotDelivered)
	for _, row := range []struct {
		name   string
		rounds []write       // the attempts that begin in each period of storeclient.Timeout; the last repeats
		limit  time.Duration // of the host
		want   error
		took   time.Duration
	}{
		{name: "timeouts", rounds: []write{hangs(unknown), hangs(unsent), needs(0)}, limit: time.Hour, took: 2 * round},
		{name: "a long queue", rounds: []write{needs(3 * time.Second)}, limit: time.Hour, took: round + 3*time.Second},
		{name: "a slow refusal", rounds: []write{takes(2*time.Second, driver.ErrRefused)}, limit: time.Hour, want: driver.ErrRefused,
			took: 2 * time.Second},
		{name: "never sent", rounds: []write{hangs(unsent), takes(0, unsent)}, limit: 5 * round, want: unsent, took: 5 * round},
		{name: "unknown at first", rounds: []write{hangs(unknown), takes(0, unsent)}, limit: 5 * round, want: unknown, took: 5 * round},
		{name: "unknown later", rounds: []write{hangs(unsent), hangs(unknown), takes(0, unsent)}, limit: 5 * round, want: unknown,
			took: 5 * round},
		{name: "a lock that isn't reported", rounds: []write{hangs(unknown)}, limit: 30 * round, want: unknown, took: 30 * round},
		{name: "a limit during an attempt", rounds: []write{hangs(unknown)}, limit: round + time.Second, want: unknown,
			took: round + time.Second},
		{name: "no time left", rounds: []write{hangs(unknown)}, want: unknown, took: round},
	} {
		t.Run(row.name, func(t *testing.T) {
			withClient(t, func(t *testing.T, client *storeclient.Client) {
				ctx, began := retryingFor(t.Context(), row.limit), time.Now()
				err := client.WriteUntilAnswered(ctx, storeclient.Pacing{Ticket: new(storeclient.Ticket)}, func(ctx context.Context) error {
					client.Queues().SaveLimiter.Served(time.Second)
					return row.rounds[min(int(time.Since(began)/round), len(row.rounds)-1)](ctx)
				})
				require.ErrorIs(t, err, row.want)
				assert.Equal(t, errors.Is(row.want, actor.ErrNotDelivered), errors.Is(err, actor.ErrNotDelivered), "matches ErrNotDelivered")
				assert.InDelta(t, row.took.Seconds(), time.Since(began).Seconds(), 0.25)
			})
		})
	}
}

var errLocked = fmt.Errorf("%w: %w", wire.ErrRowLocked, actor.ErrNotDelivered)

// Each of four rounds finds the row locked (L) or just times out (T), and a fifth would succeed.
func TestWriteUntilAnswered_OutlastsALock(t *testing.T) {
	for n := range 16 {
		rounds := strings.NewReplacer("0", "T", "1", "L").Replace(fmt.Sprintf("%04b", n))
		for _, queue := range []bool{false, true} {
			withClient(t, func(t *testing.T, client *storeclient.Client) {
				began, others := time.Now(), time.Second
				if queue {
					others = 3 * time.Second
				}
				err := client.WriteUntilAnswered(retrying(t), storeclient.Pacing{Ticket: new(storeclient.Ticket)}, func(ctx context.Context) error {
					client.Queues().SaveLimiter.Served(others)
					switch i := int(time.Since(began) / storeclient.Timeout); {
					case i >= len(rounds):
						return nil
					case rounds[i] == 'L':
						return hangs(errLocked)(ctx)
					}
					return hangs(actor.ErrNotDelivered)(ctx)
				})
				assert.NoError(t, err, "rounds %s, queue %v", rounds, queue)
			})
		}
	}
}

func TestWriteUntilAnswered_WaitsForALockOnAnIdleStore(t *testing.T) {
	for _, row := range []struct {
		name   string
		then   error // the result of the attempts after the first second
		rounds float64
	}{
		{name: "the store goes down", then: actor.ErrNotDelivered, rounds: 10},
		{name: "the row has changed", then: driver.ErrStale, rounds: 0.25},
		{name: "the lock stays", then: errLocked, rounds: 10},
	} {
		t.Run(row.name, func(t *testing.T) {
			withClient(t, func(t *testing.T, client *storeclient.Client) {
				ctx, began := retryingFor(t.Context(), 10*storeclient.Timeout), time.Now()
				err := client.WriteUntilAnswered(ctx, storeclient.Pacing{Ticket: new(storeclient.Ticket)}, func(context.Context) error {
					if time.Since(began) < time.Second {
						return errLocked
					}
					return row.then
				})
				require.ErrorIs(t, err, row.then)
				assert.InDelta(t, row.rounds, time.Since(began).Seconds()/storeclient.Timeout.Seconds(), 0.1)
			})
		})
	}
}

func TestWriteUntilAnswered_OutlastsTimeoutsAfterALongLock(t *testing.T) {
	withClient(t, func(t *testing.T, client *storeclient.Client) {
		began := time.Now()
		require.NoError(t, client.WriteUntilAnswered(retrying(t), storeclient.Pacing{Ticket: new(storeclient.Ticket)}, func(ctx context.Context) error {
			client.Queues().SaveLimiter.Served(time.Second)
			switch round := time.Since(began) / storeclient.Timeout; {
			case round < 30:
				return hangs(errLocked)(ctx)
			case round < 40:
				return hangs(actor.ErrNotDelivered)(ctx)
			}
			return nil
		}))
	})
}

func TestWriteUntilAnswered_OutlastsALongLock(t *testing.T) {
	withClient(t, func(t *testing.T, client *storeclient.Client) {
		began := time.Now()
		require.NoError(t, client.WriteUntilAnswered(retrying(t), storeclient.Pacing{Ticket: new(storeclient.Ticket)}, func(context.Context) error {
			if time.Since(began) < 10*time.Minute {
				return errLocked
			}
			return nil
		}))
	})
}

// An attempt on a locked row fails at once, so hundreds of waiting saves could otherwise overload the store.
func TestWriteUntilAnswered_RetriesSlowlyDuringALongLock(t *testing.T) {
	const seconds = 60
	withClient(t, func(t *testing.T, client *storeclient.Client) {
		began, attempts := time.Now(), 0
		require.NoError(t, client.WriteUntilAnswered(retrying(t), storeclient.Pacing{Ticket: new(storeclient.Ticket)}, func(context.Context) error {
			if time.Since(began) < seconds*time.Second {
				attempts++
				return errLocked
			}
			return nil
		}))
		assert.Less(t, attempts, 3*seconds)
	})
}

// If the error matched ErrNotDelivered, the cluster could repeat a message whose changes have been saved.
func TestWriteUntilAnswered_KeepsAnUnknownOutcomeThroughALock(t *testing.T) {
	withClient(t, func(t *testing.T, client *storeclient.Client) {
		next := errors.New("no response")
		ctx := retryingFor(t.Context(), time.Minute)
		err := client.WriteUntilAnswered(ctx, storeclient.Pacing{Ticket: new(storeclient.Ticket)}, func(context.Context) error {
			err := next
			next = errLocked
			return err
		})
		require.Error(t, err)
		assert.NotErrorIs(t, err, actor.ErrNotDelivered)
	})
}

func TestWriteUntilAnswered_FreesThePlaceOfALockedRow(t *testing.T) {
	for _, others := range []time.Duration{time.Second, 3 * time.Second} { // how long other saves take to succeed
		withClient(t, func(t *testing.T, client *storeclient.Client) {
			window := &client.Queues().SaveLimiter
			leaveTwoPlaces := func() {
				window.Served(others)
				window.End(window.Begin(new(storeclient.Ticket)), time.Hour)
			}
			leaveTwoPlaces()
			var saves sync.WaitGroup
			leaving := retryingFor(t.Context(), 2*storeclient.Timeout) // or they would never give up
			for range 2 {
				saves.Go(func() {
					assert.ErrorIs(t, client.WriteUntilAnswered(leaving, storeclient.Pacing{Ticket: new(storeclient.Ticket)}, hangs(errLocked)), errLocked)
				})
			}
			testkit.Advance(time.Second)
			require.True(t, window.Full(), "during the first attempts")
			testkit.Advance(storeclient.AttemptTimeout)
			assert.False(t, window.Full(), "while the saves are retried")
			saves.Wait()

			leaveTwoPlaces()
			window.Begin(new(storeclient.Ticket))
			window.Begin(new(storeclient.Ticket))
			assert.True(t, window.Full(), "each place has been freed only once")
		})
	}
}

// backlog starts n saves at a store that completes four a second. It returns a write to that store, and a function that waits for
// the saves and checks that they have succeeded.
func backlog(t *testing.T, client *storeclient.Client, n int) (save write, wait func()) {
	t.Helper()
	disk := make(chan struct{}, 1)
	save = func(ctx context.Context) error {
		select {
		case disk <- struct{}{}:
			<-time.After(250 * time.Millisecond)
			<-disk
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	var saves sync.WaitGroup
	errs := make([]error, n)
	for i := range n {
		saves.Go(func() {
			errs[i] = client.WriteUntilAnswered(retrying(t), storeclient.Pacing{Ticket: new(storeclient.Ticket)}, save)
		})
	}
	return save, func() {
		saves.Wait()
		assert.Zero(t, len(slices.DeleteFunc(errs, func(err error) bool { return err == nil })), "saves that have failed")
	}
}

func TestWriteUntilAnswered_WaitsAsLongAsTheLineAdvances(t *testing.T) {
	withClient(t, func(t *testing.T, client *storeclient.Client) {
		began := time.Now()
		_, wait := backlog(t, client, 600)
		wait()
		assert.Equal(t, 150*time.Second, time.Since(began).Round(time.Second))
	})
}

func TestWriteUntilAnswered_PassesTheLineIfSomethingWaits(t *testing.T) {
	const soon = 10 * time.Second // it still follows the saves that have reached the store, whose number varies
	for _, row := range []struct {
		name         string
		pacing       storeclient.Pacing
		timesOut     bool // its first attempt
		least, limit time.Duration
	}{
		{name: "nothing waits", least: 30 * time.Second, limit: time.Minute},
		{name: "a reply", pacing: storeclient.Pacing{CallerWaits: true}, limit: soon},
		{name: "a reply after a timeout", pacing: storeclient.Pacing{CallerWaits: true}, timesOut: true, limit: storeclient.Timeout + soon},
		{name: "the next activation", pacing: storeclient.Pacing{Stopping: true}, limit: soon},
	} {
		t.Run(row.name, func(t *testing.T) {
			withClient(t, func(t *testing.T, client *storeclient.Client) {
				save, wait := backlog(t, client, 200)
				defer wait()
				testkit.Advance(10 * time.Second)
				ctx := retrying(t)
				began, pacing := time.Now(), row.pacing
				pacing.Ticket = new(storeclient.Ticket)
				require.NoError(t, client.WriteUntilAnswered(ctx, pacing, func(ctx context.Context) error {
					if row.timesOut && time.Since(began) < storeclient.Timeout {
						return needs(time.Hour)(ctx)
					}
					return save(ctx)
				}))
				assert.WithinRange(t, time.Now(), began.Add(row.least), began.Add(row.limit))
			})
		})
	}
}

func TestWriteUntilAnswered_LeavesTheLineOnlyForAStop(t *testing.T) {
	const suspendAt, stopAt = time.Second, 10*time.Second + time.Millisecond
	for _, row := range []struct {
		name      string
		suspended bool
		late      time.Duration // how long it may take to notice the stop
	}{
		{name: "running"},
		{name: "suspended", suspended: true, late: time.Second},
	} {
		t.Run(row.name, func(t *testing.T) {
			withClient(t, func(t *testing.T, client *storeclient.Client) {
				save, wait := backlog(t, client, 200)
				defer wait()
				testkit.Advance(10 * time.Second)
				system, began, attempted := client.Node().System(), time.Now(), make(chan time.Time, 1)
				pid := system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
					if ctx.Message() == "save" {
						pacing := storeclient.Pacing{Ticket: new(storeclient.Ticket)}
						assert.NoError(t, client.WriteUntilAnswered(retryingFor(ctx, time.Hour), pacing, func(ctx context.Context) error {
							attempted <- time.Now()
							return save(ctx)
						}))
					}
				}))
				system.Send(pid, "save")
				if row.suspended {
					time.AfterFunc(suspendAt, func() { system.Internal(hooks.Key{}).Suspend(pid) })
				}
				time.AfterFunc(stopAt, func() { system.Stop(pid) })
				assert.WithinRange(t, <-attempted, began.Add(stopAt), began.Add(stopAt+row.late))
			})
		})
	}
}

// A member whose saves wait behind those of other members would otherwise see no progress.
func TestWriteUntilAnswered_MakesALongAttemptAfterWaiting(t *testing.T) {
	withClient(t, func(t *testing.T, client *storeclient.Client) {
		_, wait := backlog(t, client, 200)
		defer wait()
		testkit.Advance(10 * time.Second)
		attempts := 0
		require.NoError(t, client.WriteUntilAnswered(retrying(t), storeclient.Pacing{Ticket: new(storeclient.Ticket)}, func(ctx context.Context) error {
			attempts++
			return needs(3900 * time.Millisecond)(ctx)
		}))
		assert.Equal(t, 1, attempts)
	})
}

func TestWriteUntilAnswered_DoesNotRepeatASaveThatOutlastedALock(t *testing.T) {
	withClient(t, func(t *testing.T, client *storeclient.Client) {
		attempts := 0
		err := client.WriteUntilAnswered(retrying(t), storeclient.Pacing{Ticket: new(storeclient.Ticket)}, func(context.Context) error {
			attempts++
			if attempts == 1 {
				return errLocked
			}
			return nil
		})
		require.NoError(t, err)
		assert.Equal(t, 2, attempts)
	})
}
