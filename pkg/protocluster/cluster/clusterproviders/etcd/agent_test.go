package etcd_test

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// staleRecord is a network on which a dial that begins before a certain time never gets an answer.
type staleRecord struct {
	remote.Network
	until time.Time
}

func (n staleRecord) Dial(ctx context.Context, address string) (net.Conn, error) {
	if time.Now().Before(n.until) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return n.Network.Dial(ctx, address)
}

func TestAgent_ConnectsSoonAfterAnOutage(t *testing.T) {
	for outage := 500 * time.Millisecond; outage < 25*time.Second; outage += 3 * time.Second {
		inBubble(t, func(t *testing.T, b *fixture) {
			node, back := b.node, time.Now().Add(outage)
			node.Over = staleRecord{node.Over, back}
			store := open(t, node, etcd.WithEndpoints("example.com:2379"))
			defer store.Close(t.Context())

			_, err := store.Read(b.within(2 * time.Second))
			for err != nil && time.Since(back) < time.Minute {
				<-time.After(100 * time.Millisecond)
				_, err = store.Read(b.within(2 * time.Second))
			}
			assert.Less(t, time.Since(back), 1500*time.Millisecond, "after an outage of %v", outage)
		})
	}
}
