package market

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func TestRetry_ReturnsLastCompleteError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		want := errors.New("the type is not registered")
		_, err := retry(t.Context(), func(ctx context.Context, _ int, _ ...cluster.CallOption) (int, error) {
			select {
			case <-ctx.Done():
				return 0, ctx.Err()
			case <-time.After(3 * time.Second): // so that the deadline passes during an attempt
				return 0, want
			}
		}, 0)
		if !errors.Is(err, want) {
			t.Errorf("retry = %v, want %v", err, want)
		}
	})
}
