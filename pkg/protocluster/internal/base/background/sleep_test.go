package background_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

func TestSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		if !background.Sleep(t.Context(), time.Minute) || time.Since(begin) != time.Minute {
			t.Errorf("slept for %v, want 1m", time.Since(begin))
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if background.Sleep(ctx, time.Minute) || time.Since(begin) != time.Minute+time.Second {
			t.Errorf("slept for %v, want 1s, when the context expired", time.Since(begin)-time.Minute)
		}
	})
}
