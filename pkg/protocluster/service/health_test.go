package service

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/exposure"
)

// Check reflects the member's readiness immediately, and each change is logged once.
func TestReadiness_TracksMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, _ := serveHealth()
		wants := func(want grpc_health_v1.HealthCheckResponse_ServingStatus) {
			t.Helper()
			answer, err := h.Check(t.Context(), &grpc_health_v1.HealthCheckRequest{})
			if err != nil || answer.GetStatus() != want {
				t.Errorf("Check = %v, %v, want %v", answer.GetStatus(), err, want)
			}
		}
		wants(grpc_health_v1.HealthCheckResponse_NOT_SERVING)
		var (
			mu  sync.Mutex
			why error
			log bytes.Buffer
		)
		become := func(err error) {
			mu.Lock()
			defer mu.Unlock()
			why = err
		}
		ctx, cancel := context.WithCancel(t.Context())
		var wg sync.WaitGroup
		wg.Go(func() {
			assert.NoError(t, h.track(ctx, func() error { mu.Lock(); defer mu.Unlock(); return why }, slog.New(slog.NewTextHandler(&log, nil))))
		})
		synctest.Wait()
		wants(grpc_health_v1.HealthCheckResponse_SERVING)
		become(errors.New("removed from the view"))
		wants(grpc_health_v1.HealthCheckResponse_NOT_SERVING)
		<-time.After(10 * time.Second)
		become(nil)
		wants(grpc_health_v1.HealthCheckResponse_SERVING)
		<-time.After(10 * time.Second)
		cancel()
		wg.Wait()
		h.Shutdown()
		wants(grpc_health_v1.HealthCheckResponse_NOT_SERVING)
		if text := log.String(); strings.Count(text, "\n") != 2 || !strings.Contains(text, `"removed from the view"`) || !strings.Contains(text, "ready again") {
			t.Errorf("unexpected log:\n%s", text)
		}
	})
}

// Errors must refer to flags rather than to the library's Go options.
func TestForOperator(t *testing.T) {
	if text := forOperator((&cluster.NoHostError{Members: make([]cluster.Member, 1)}).Error()); !strings.Contains(text, "add it with -kinds") {
		t.Errorf("missing kind = %q, want it to name -kinds", text)
	}
	for _, row := range []struct {
		args []string
		want string
	}{
		{[]string{"-provider", "consul", "-consul", unusedAddress(t)}, "see -consul and CONSUL_HTTP_ADDR"},
		{[]string{"-address", "0.0.0.0:0"}, "-advertise"},
	} {
		c, err := parse(append(row.args, "-cluster", t.Name()), environment(nil), io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		err = run(ctx, c, nil, io.Discard)
		cancel()
		if err == nil {
			t.Fatalf("run %v = nil", row.args)
		}
		text := forOperator(err.Error())
		namesOption := strings.Contains(strings.ReplaceAll(text, exposure.OptOut, ""), "With") // which names the flag as well
		if !strings.Contains(text, row.want) || namesOption {
			t.Errorf("run %v = %q, want it to contain %q and no library option", row.args, text, row.want)
		}
		if a := replaceAttr(nil, slog.Any("error", err)); a.Value.String() != text {
			t.Errorf("logged error = %q", a.Value)
		}
	}
}

func TestPrintLine_GivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		blocked, out := io.Pipe()
		defer blocked.Close()
		began := time.Now()
		if printLine(out, "the end"); time.Since(began) != writeTimeout {
			t.Errorf("writing to a blocked output took %v, want %v", time.Since(began), writeTimeout)
		}
	})
}

// A node that is slow to join logs the reason.
func TestStartNode_LogsSlowStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logs bytes.Buffer
		after := func(d time.Duration) func(context.Context) error {
			return func(context.Context) error {
				<-time.After(d)
				return nil
			}
		}
		unavailable := func() error { return errors.New("no member is up") }
		logger := slog.New(slog.NewTextHandler(&logs, nil))
		assert.NoError(t, startNode(t.Context(), after(time.Second), unavailable, logger))
		<-time.After(time.Minute)
		assert.Empty(t, logs.String())
		assert.NoError(t, startNode(t.Context(), after(time.Minute), unavailable, logger))
		assert.Equal(t, 1, strings.Count(logs.String(), "no member is up"), logs.String())
	})
}

// A new cluster's first lease takes more than a second.
func TestReadiness_FirstLease(t *testing.T) {
	for wait, want := range map[time.Duration]int{1500 * time.Millisecond: 0, 5 * time.Second: 1} {
		synctest.Test(t, func(t *testing.T) {
			var log bytes.Buffer
			h, _ := serveHealth()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			stranded := h.track(ctx, func() error {
				if time.Since(began) < wait {
					return errors.New("no lease")
				}
				return nil
			}, slog.New(slog.NewTextHandler(&log, nil)))
			assert.NoError(t, stranded)
			assert.Equal(t, want, strings.Count(log.String(), "not ready"), "after %v", wait)
			assert.Equal(t, want, strings.Count(log.String(), "ready again"), "after %v", wait)
		})
	}
}
