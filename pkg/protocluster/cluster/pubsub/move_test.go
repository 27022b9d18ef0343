package pubsub_test

import (
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A message from the previous activation of a topic arrives late, because the connection from its member has stalled. The subscriber
// may miss it, but must not receive it after a newer one.
func TestPublish_OrderAcrossAMove(t *testing.T) {
	for _, stall := range []time.Duration{0, 500 * time.Millisecond} {
		t.Run(stall.String(), func(t *testing.T) {
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				const topics = 8 // so that some move
				publisher, subscriber := c.Node(0), c.AddClient()
				var inboxes []*inbox
				for i := range topics {
					in, _ := subscribe(t, subscriber, strconv.Itoa(i))
					inboxes = append(inboxes, in)
				}
				publish := func(message string) {
					var all sync.WaitGroup
					defer all.Wait()
					for i := range topics {
						all.Go(func() { assert.NoError(t, pubsub.Publish(t.Context(), publisher.Cluster, strconv.Itoa(i), message)) })
					}
				}
				testkit.Advance(time.Second)

				c.Network.Cut(testkit.Route{From: "10.0.0.1", To: "10.0.0.2"})
				time.AfterFunc(stall, c.Network.HealAll)
				publish("old")
				c.Add()
				c.AwaitMembers(2)
				publish("new")
				testkit.Advance(2 * time.Second)

				allowed := [][]any{{"old", "new"}}
				if stall > 0 {
					allowed = append(allowed, []any{"new"})
				}
				for i, in := range inboxes {
					assert.Contains(t, allowed, in.take(), "topic %d", i)
				}
			}, testkit.WithLookup(partition.New()), testkit.WithKinds(pubsub.Kind()))
		})
	}
}
