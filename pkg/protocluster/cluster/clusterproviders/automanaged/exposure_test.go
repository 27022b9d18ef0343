package automanaged_test

import (
	"context"
	"net"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/automanaged"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The refusal comes before the node listens or dials, however it has chosen its address.
func TestRun_RefusesUnprotectedGossip(t *testing.T) {
	for name, provider := range map[string]cluster.Provider{
		"bind":           automanaged.NewWith(automanaged.Config{Bind: "0.0.0.0:6330"}),
		"bind, no host":  automanaged.NewWith(automanaged.Config{Bind: ":6330"}),
		"seed":           automanaged.New("192.0.2.1:6330"),
		"lease":          automanaged.NewWithLease(func() string { return "192.0.2.1:0" }),
		"member address": automanaged.NewWith(automanaged.Config{Seeds: []string{busySeed(t)}}),
	} {
		n := run(t, provider, remote.TCP{}, "192.0.2.1:7000")
		<-n.done

		require.ErrorContains(t, n.err, "SecretKey", name)
		require.ErrorContains(t, n.err, "-insecure", name)
		require.NotErrorAs(t, n.err, new(*automanaged.BindError), name)
		n.err = nil // as the cleanup expects
	}
}

// busySeed returns a loopback address that is in use.
func busySeed(t *testing.T) string {
	t.Helper()
	l, err := remote.TCP{}.Listen(t.Context(), "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}

// disguised is a simulated network on which the gossip port looks like a socket, as it does on a wrapper around TCP.
type disguised struct{ remote.Network }

func (d disguised) Listen(ctx context.Context, address string) (net.Listener, error) {
	l, err := d.Network.Listen(ctx, address)
	if _, port, _ := net.SplitHostPort(address); err == nil && port == "6330" {
		return socket{l}, nil
	}
	return l, err
}

type socket struct{ net.Listener }

func (s socket) Addr() net.Addr {
	address, _ := net.ResolveTCPAddr("tcp", s.Listener.Addr().String())
	return address
}

func TestJoin_GossipsWithAKeyOrIfInsecure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		join := func(key string, opts ...remote.Option) error {
			at := remote.Configure("192.0.2.1", 7000, remote.WithNetwork(disguised{testkit.NewNetwork().Host("192.0.2.1")}))
			provider := automanaged.NewWith(automanaged.Config{Bind: "192.0.2.1:6330", SecretKey: []byte(key)})
			node := cluster.New(actor.NewSystem(), cluster.Configure("shop", provider, disthash.New(), at.With(opts...)))
			defer node.Close()
			return node.Join(t.Context())
		}

		require.ErrorContains(t, join(""), "SecretKey")
		require.NoError(t, join("0123456789abcdef"))
		require.NoError(t, join("", remote.WithInsecure()))
	})
}
