package kubernetes_test

import (
	"bytes"
	"context"
	"encoding/pem"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

func TestStore_HonorsRetryAfter(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		var requests atomic.Int64
		listener, err := b.network.Host("busy").Listen(t.Context(), ":80")
		require.NoError(t, err)
		server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if requests.Add(1) > 2 {
				b.ServeHTTP(w, r)
				return
			}
			w.Header().Set("Retry-After", "7")
			http.Error(w, "Too many requests, please try again later.", http.StatusTooManyRequests)
		})}
		go server.Serve(listener) //nolint:errcheck // it ends with Close
		defer server.Close()

		begin := time.Now()
		for range 3 {
			_, err := b.store.Read(b.within(time.Second))
			require.ErrorIs(t, err, context.DeadlineExceeded)
			require.ErrorContains(t, err, "http://xxxxx@busy: throttled")
		}
		assert.EqualValues(t, 1, requests.Load(), "the delay applies to later calls too")
		_, err = b.store.Read(b.within(time.Minute))
		require.NoError(t, err)
		assert.InDelta(t, 14, time.Since(begin).Seconds(), 0.5)
	}, kubernetes.WithConfig(kubernetes.Config{Server: "http://shop:secret@busy"}))
}

func TestStore_ReloadsCA(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "Bearer secret", r.Header.Get("Authorization"))
		http.Error(w, `{"kind":"Status"}`, http.StatusNotFound)
	}))
	defer server.Close()
	host, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	t.Setenv("KUBERNETES_SERVICE_HOST", host)
	t.Setenv("KUBERNETES_SERVICE_PORT", port)
	account := t.TempDir()
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(account, name), []byte("\ufeff"+text+"\r\n"), 0o600))
	}
	trust := func(der []byte) {
		write("ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
	}
	write("token", "secret")
	other := append([]byte{}, server.Certificate().Raw...)
	key := server.Certificate().RawSubjectPublicKeyInfo
	other[bytes.Index(other, key)+len(key)/2]++ // a certificate with a different key
	trust(other)

	store := open(t, storetest.Node{Name: "shop", Over: remote.TCP{}, Log: new(storetest.Journal)}, kubernetes.WithAccount(account))
	defer store.Close(t.Context())
	_, err := store.Read(t.Context())
	require.ErrorContains(t, err, "unknown authority")
	trust(server.Certificate().Raw)
	_, err = store.Read(t.Context())
	require.NoError(t, err)
}
