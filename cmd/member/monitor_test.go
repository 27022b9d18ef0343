package main

import (
	"bytes"
	"context"
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Probes and Prometheus need no certificate, even when the cluster uses mutual TLS.
func TestRun_ProbesAndMetricsOverHTTP(t *testing.T) {
	ca, at := newAuthority(t), free(t, 3)
	ca.issue("127.0.0.1", time.Hour)
	startMember(t, append(ca.flags(), "-address", at[0], "-bind", at[1], "-http", at[2], "-pprof")...)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	fetch := func(path string) (string, error) {
		var text bytes.Buffer
		err := probe(ctx, "http://"+at[2]+path, &text)
		return text.String(), err
	}
	pace := time.NewTicker(50 * time.Millisecond)
	defer pace.Stop()
	for text, err := fetch("/readyz"); err != nil && ctx.Err() == nil; text, err = fetch("/readyz") {
		assert.NotContains(t, text, "Join", "the response should not mention Go functions")
		<-pace.C
	}
	for path, want := range map[string]string{
		"/livez": "alive", "/readyz": "ready", "/debug/pprof/": "goroutine", "/metrics": "member_certificate_expiry_timestamp_seconds 1",
	} {
		text, err := fetch(path)
		require.NoError(t, err, path)
		assert.Contains(t, text, want, path)
	}
}

func TestRun_HTTPPortInUse(t *testing.T) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	args := []string{"-http", l.Addr().String(), "-cluster", t.Name()}
	require.ErrorContains(t, run(t.Context(), args, io.Discard), "choose another port")
}
