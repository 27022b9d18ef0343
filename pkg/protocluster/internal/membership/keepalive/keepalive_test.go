package keepalive_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// told returns an Outage that logs to text.
func told() (out *keepalive.Outage, text *bytes.Buffer) {
	text = new(bytes.Buffer)
	return keepalive.NewOutage(slog.New(slog.NewTextHandler(text, nil)), "store", "join request"), text
}

func TestStart_RenewsAndLogsOutageOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out, text := told()
		begin := time.Now()
		var calls atomic.Int32
		var works atomic.Bool
		works.Store(true)
		k := keepalive.Start(t.Context(), out, func(context.Context) error {
			calls.Add(1)
			if !works.Load() {
				return errors.New("no")
			}
			return nil
		})
		testkit.Advance(time.Minute + time.Second)
		assert.EqualValues(t, 12, calls.Load(), "calls in a minute")
		works.Store(false)
		testkit.Advance(time.Minute)
		works.Store(true)
		testkit.Advance(keepalive.Interval)
		k.Stop()
		after := calls.Load()
		testkit.Advance(time.Minute)
		assert.Equal(t, after, calls.Load(), "calls after Stop")
		assert.Equal(t, 1, strings.Count(text.String(), "store: failed to renew the join request"), text)
		assert.Equal(t, 1, strings.Count(text.String(), "store: renewed the join request again"), text)
		assert.Less(t, time.Since(begin), 5*time.Minute)
		(*keepalive.Renewer)(nil).Stop()
	})
}

func TestOutage_LogsEndOnlyAfterWarning(t *testing.T) {
	out, text := told()
	out.Failed()
	out.Over()
	assert.Empty(t, text.String())
	out.Fails(errors.New("no"))
	out.Over()
	assert.Contains(t, text.String(), "the join request is no longer needed")
	out.Fails(errors.New("no"))
	out.Works()
	assert.Contains(t, text.String(), "store: renewed the join request\"")
}

func TestPace_WaitsLongerAfterFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p keepalive.RateLimiter
		begin := time.Now()
		for range 100 {
			require.NoError(t, p.Begin(t.Context()))
			p.End(nil)
		}
		assert.Equal(t, 990*time.Millisecond, time.Since(begin))
		begin = time.Now()
		for range 20 {
			require.NoError(t, p.Begin(t.Context()))
			p.End(errors.New("no"))
		}
		assert.Greater(t, time.Since(begin), 8*time.Second)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		assert.ErrorIs(t, p.Begin(ctx), context.Canceled)
	})
}

func TestMutex_Excludes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		mu := keepalive.NewMutex()
		require.NoError(t, mu.Lock(ended), "an unlocked Mutex can be taken with a canceled context")
		assert.ErrorIs(t, mu.Lock(ended), context.Canceled)
		go func() {
			testkit.Advance(time.Second)
			mu.Unlock()
		}()
		begin := time.Now()
		require.NoError(t, mu.Lock(t.Context()))
		assert.Equal(t, time.Second, time.Since(begin))
	})
}
