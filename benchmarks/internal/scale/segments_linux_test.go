package scale

import (
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestUsage_AClosedConnectionDoesNotReduceTheCount(t *testing.T) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	sendOneSegment := func() net.Conn {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", listener.Addr().String())
		require.NoError(t, err)
		_, err = conn.Write([]byte("x"))
		require.NoError(t, err)
		return conn
	}

	first := sendOneSegment()
	before, _, err := usage()
	require.NoError(t, err)
	require.NoError(t, first.Close())
	second := sendOneSegment() // usually with the same descriptor
	defer second.Close()
	after, _, err := usage()
	require.NoError(t, err)
	assert.EqualValues(t, 1, after.since(before))
}
