package link

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A pipeListener always has another connection to accept.
type pipeListener struct{ net.Listener }

func (pipeListener) Accept() (net.Conn, error) {
	conn, _ := net.Pipe()
	return conn, nil
}

func TestListener_KeepsConnectionsOnlyForTheirHandshakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &listener{Listener: pipeListener{}, handshakeTime: 6 * time.Second}
		acceptAfter := func(d time.Duration) net.Conn {
			<-time.After(d)
			conn, err := l.Accept()
			require.NoError(t, err)
			return conn
		}
		old := acceptAfter(0)
		recent := acceptAfter(time.Second)
		acceptAfter(l.handshakeTime)

		l.closeRecent()
		require.NoError(t, old.SetDeadline(time.Time{}), "the listener should have forgotten this connection")
		require.ErrorIs(t, recent.SetDeadline(time.Time{}), io.ErrClosedPipe)

		_, err := l.Accept()
		assert.ErrorIs(t, err, net.ErrClosed)
	})
}
