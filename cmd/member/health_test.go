package main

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

	"google.golang.org/grpc/health/grpc_health_v1"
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
			h.track(ctx, func() error { mu.Lock(); defer mu.Unlock(); return why }, slog.New(slog.NewTextHandler(&log, nil)))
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

// blockedWriter is a writer that blocks, like a full pipe.
type blockedWriter struct{ forever chan struct{} }

func (f blockedWriter) Write(p []byte) (int, error) {
	<-f.forever
	return len(p), nil
}

// A blocked log must not stop a member from serving, reloading its certificate or
// exiting.
func TestRun_BlockedLog(t *testing.T) {
	ca, at := newAuthority(t), free(t, 2)
	ca.issue("127.0.0.1", time.Hour)
	c, err := parseConfig(append(ca.flags(), "-cluster", t.Name(), "-address", at[0], "-bind", at[1], "-log-level", "debug"),
		environment(nil), io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	out := blockedWriter{make(chan struct{})}
	defer close(out.forever)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- run(ctx, c, out) }()
	pace := time.NewTicker(50 * time.Millisecond)
	defer pace.Stop()
	for probeMember(ctx, t, at[0], ca.flags()...) != nil && ctx.Err() == nil {
		<-pace.C
	}
	if ctx.Err() != nil {
		t.Error("the member is not up after a minute")
	}
	ca.issue("127.0.0.1", 2*time.Hour)
	if err := probeMember(ctx, t, at[0], ca.flags()...); err != nil {
		t.Errorf("probe after certificate renewal: %v", err)
	}
	cancel()
	select {
	case err := <-ended:
		if err != nil {
			t.Errorf("run = %v", err)
		}
	case <-time.After(30 * time.Second):
		t.Error("the member did not exit")
	}
	began := time.Now()
	if printLine(out, "the end"); time.Since(began) > 10*writeTimeout {
		t.Errorf("writing to a blocked output took %v", time.Since(began))
	}
}

// Errors must refer to flags rather than to the library's Go options.
func TestForOperator(t *testing.T) {
	at := free(t, 2)
	for _, row := range []struct {
		args []string
		want string
	}{
		{[]string{"-provider", "consul", "-consul", at[0]}, "see -consul and CONSUL_HTTP_ADDR"},
		{[]string{"-address", "0.0.0.0:0"}, "-advertise"},
	} {
		c, err := parseConfig(append(row.args, "-cluster", t.Name()), environment(nil), io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		err = run(ctx, c, io.Discard)
		cancel()
		if err == nil {
			t.Fatalf("run %v = nil", row.args)
		}
		text := forOperator(err.Error())
		if !strings.Contains(text, row.want) || strings.Contains(text, "With") {
			t.Errorf("run %v = %q, want it to contain %q and no library option", row.args, text, row.want)
		}
		if a := replaceAttr(nil, slog.Any("error", err)); a.Value.String() != text {
			t.Errorf("logged error = %q", a.Value)
		}
	}
}
