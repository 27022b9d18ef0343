package remote_test

import (
	"context"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The refusal comes before the node listens, so it doesn't matter whether the host is this machine.
func TestStart_RefusesAnUnprotectedPort(t *testing.T) {
	for _, host := range []string{"0.0.0.0", "::", "192.0.2.1", "shop.invalid"} {
		r := remote.New(actor.NewSystem(), remote.Configure(host, 7000, remote.WithAdvertised("127.0.0.1:7000")))
		err := r.Start(t.Context())

		for _, wayOut := range []string{"remote.WithTLS", "-insecure", "MEMBER_INSECURE=true", "remote.WithInsecure()"} {
			require.ErrorContains(t, err, wayOut, host)
		}
		assert.NotContains(t, err.Error(), "listen tcp", host)
	}
}

// disguised is a simulated network whose listeners look like sockets, as those of a wrapper around TCP do.
type disguised struct{ remote.Network }

func (d disguised) Listen(ctx context.Context, address string) (net.Listener, error) {
	l, err := d.Network.Listen(ctx, address)
	return socket{l}, err
}

type socket struct{ net.Listener }

func (s socket) Addr() net.Addr {
	address, _ := net.ResolveTCPAddr("tcp", s.Listener.Addr().String())
	return address
}

func TestStart_ChecksTheListenerOfAnotherNetwork(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		config := remote.Configure("192.0.2.1", 7000, remote.WithNetwork(disguised{n.Host("192.0.2.1")}))
		require.ErrorContains(t, remote.New(actor.NewSystem(), config).Start(t.Context()), "-insecure")

		insecure := start(t, config.With(remote.WithInsecure())) // on the port that the refused node has released
		assert.Equal(t, "192.0.2.1:7000", insecure.Address())

		simulated := start(t, remote.Configure("192.0.2.2", 7000, remote.WithNetwork(n.Host("192.0.2.2"))))
		assert.Equal(t, "192.0.2.2:7000", simulated.Address())
	})
}
