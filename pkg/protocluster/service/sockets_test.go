package service

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestSockets_AreCanceledAndAwaited(t *testing.T) {
	for _, tt := range []struct {
		name, upgrade     string
		goodbye, wantWait time.Duration
		want              error
	}{
		{"socket", "WebSocket", time.Second, time.Second, context.Canceled},
		{"stuck socket", "websocket", time.Hour, gracePeriod, context.Canceled},
		{"request that offers HTTP/2", "h2c", time.Second, 0, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var open sockets
				leaving, leave := context.WithCancel(t.Context())
				ended := make(chan error, 1)
				handler := open.track(leaving, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
					<-time.After(tt.goodbye)
					ended <- r.Context().Err()
				}))
				r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
				r.Header.Set("Upgrade", tt.upgrade)
				go handler.ServeHTTP(httptest.NewRecorder(), r)
				synctest.Wait()
				leave()
				began := time.Now()
				ctx, cancel := context.WithTimeout(t.Context(), gracePeriod)
				defer cancel()
				open.wait(ctx)
				assert.Equal(t, tt.wantWait, time.Since(began))
				assert.Equal(t, tt.want, <-ended)
			})
		})
	}
}
