package storeclient_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

func TestRetry_ReportsTheCauseOfQuickFailures(t *testing.T) {
	rejected := fmt.Errorf("%w: wrong password", actor.ErrNotDelivered)
	synctest.Test(t, func(t *testing.T) {
		for range 100 { // the backoff is random
			err := storeclient.Retry(t.Context(), &admission.NewStore(storeclient.Timeout).Writes, func(ctx context.Context) error {
				if !background.Sleep(ctx, 100*time.Millisecond) {
					return ctx.Err()
				}
				return rejected
			})
			if !errors.Is(err, rejected) {
				t.Fatalf("Retry = %v, want %v", err, rejected)
			}
		}
	})
}

// A member's own queue is short when it waits behind other members. A retry would then only add to the load.
func TestRetry_RepeatsASlowAttemptUnlessItIsWaiting(t *testing.T) {
	const quick, slow = 100 * time.Millisecond, 1200 * time.Millisecond
	type other struct{ begins, takes time.Duration } // relative to the slow attempt
	rows := []struct {
		name     string
		others   []other
		attempts int
	}{
		{"alone", nil, 2},
		{"alone after a slow call", []other{{-2 * time.Second, slow}}, 2},
		{"beside quick calls", []other{{-2 * quick, quick}, {-quick / 2, quick}}, 2},
		{"behind slow calls", []other{{-2 * time.Second, slow}, {-time.Second, slow}}, 1},
		{"beside another lost call, after a slow one", []other{{-2 * time.Second, slow}, {-quick, time.Hour}}, 2},
		{"overtaken by a slow call", []other{{-2 * time.Second, slow}, {-time.Second, slow}, {quick, slow}}, 2},
	}
	for _, row := range rows {
		synctest.Test(t, func(t *testing.T) {
			q, start := &admission.NewStore(storeclient.Timeout).Writes, time.Now().Add(time.Minute)
			call := func(o other) (attempts int) {
				background.Sleep(t.Context(), time.Until(start.Add(o.begins)))
				if err := storeclient.Retry(t.Context(), q, func(ctx context.Context) error {
					if attempts++; attempts == 1 && !background.Sleep(ctx, o.takes) {
						return ctx.Err()
					}
					return nil
				}); err != nil {
					t.Errorf("%s: %v", row.name, err)
				}
				return attempts
			}
			var others sync.WaitGroup
			defer others.Wait()
			for _, o := range row.others {
				others.Go(func() { call(o) })
			}
			if got := call(other{takes: 3 * time.Second}); got != row.attempts {
				t.Errorf("%s: Retry made %d attempts, want %d", row.name, got, row.attempts)
			}
		})
	}
}
