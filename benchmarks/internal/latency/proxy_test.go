package latency_test

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/test/bufconn"

	"github.com/protocluster/workshop/benchmarks/internal/latency"
)

// A thousand pipelined writes take one delay, and arrive in order.
func TestProxy_DelaysWithoutLimitingThroughput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const delay = 2 * time.Millisecond
		echo := func(context.Context) (net.Conn, error) {
			near, far := net.Pipe()
			go func() { _, _ = io.Copy(far, far) }()
			return near, nil
		}
		listener := bufconn.Listen(1)
		proxy := latency.Start(t.Context(), listener, echo, delay)
		conn, err := listener.Dial()
		require.NoError(t, err)
		for _, writes := range []int{1, 1000} {
			began, want, got := time.Now(), make([]byte, writes), make([]byte, writes)
			for i := range want {
				want[i] = byte(i)
				_, err = conn.Write(want[i : i+1])
				require.NoError(t, err)
			}
			_, err = io.ReadFull(conn, got)
			require.NoError(t, err)
			assert.Equal(t, want, got)
			assert.Equal(t, delay, time.Since(began))
		}
		require.NoError(t, proxy.Close())
		_, err = conn.Read(make([]byte, 1))
		assert.Error(t, err, "Close must close the connections")
	})
}
