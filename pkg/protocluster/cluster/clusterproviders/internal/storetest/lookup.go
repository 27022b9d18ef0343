package storetest

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// lookupTime is a resolver's wait for a dead first name server, and a little for the second.
const lookupTime = 5100 * time.Millisecond

type slowLookups struct{ remote.Network }

func (n slowLookups) Dial(ctx context.Context, address string) (net.Conn, error) {
	select {
	case <-time.After(lookupTime):
		return n.Network.Dial(ctx, address)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// TestSlowLookups checks that a store connects although each name lookup outlasts several of its reads. It must run in a bubble.
func TestSlowLookups(t *testing.T, n Node, open func(Node) cluster.Store) {
	t.Helper()
	n.Over = slowLookups{n.Over}
	store := open(n)
	defer store.Close(t.Context())

	var err error
	for range 3 {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second) // as a member does
		_, err = store.Read(ctx)
		cancel()
	}
	if err != nil {
		t.Errorf("Read after the first lookup has ended = %v", err)
	}
}
