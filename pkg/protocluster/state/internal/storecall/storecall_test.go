package storecall_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

func TestRetry_ReportsTheCauseOfQuickFailures(t *testing.T) {
	rejected := fmt.Errorf("%w: wrong password", actor.ErrNotDelivered)
	synctest.Test(t, func(t *testing.T) {
		for range 100 { // the backoff is random
			err := storecall.Retry(t.Context(), &admission.NewStore(storecall.Timeout).Writes, func(ctx context.Context) error {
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
