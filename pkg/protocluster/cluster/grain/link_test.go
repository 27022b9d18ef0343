package grain_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The route to the client is slow, so the rejections pile up on the member. The route to the member must stay fast, or
// requests that happen to travel in small batches would overflow the client's queue.
func TestStream_SurvivesABurstOfRejectedRequests(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.AddClient().Cluster
		toClient := testkit.Route{From: "10.0.0.1", To: "10.0.0.2"}
		c.Network.Shape(testkit.Link{Latency: time.Millisecond, Rate: 1e6, Window: 16 << 10}, toClient)
		watched := make(chan error, 1)
		go func() { watched <- firstChange(t.Context(), node, "ada") }()
		testkit.Advance(time.Second)

		nobody := actor.NewPID(c.Node(0).Cluster.System().Address(), strings.Repeat("x", 200))
		var requests []*actor.Future
		for range 8 {
			for range 400 {
				requests = append(requests, node.System().RequestFuture(nobody, "hello", 2*time.Second))
			}
			testkit.Advance(10 * time.Millisecond)
		}
		require.False(t, requests[len(requests)/2].Completed(), "most rejections should still be waiting")
		for _, f := range requests {
			_, err := f.Result()
			require.ErrorContains(t, err, "no such actor")
		}
		_, err := shoppb.NewCartGrainClient(node, "ada").Add(t.Context(), nil)
		require.NoError(t, err)
		assert.NoError(t, <-watched)
	}, testkit.WithKinds(newShelf().kind()), withSmallQueues())
}

const downloadParts = 24

// download is a cart that streams numbered parts of 500 kB.
type download struct{ shoppb.CartGrain }

func (download) Items(grain.Context, *shoppb.ItemsRequest) (*shoppb.ItemsReply, error) {
	return new(shoppb.ItemsReply), nil
}

func (download) Watch(_ grain.Context, _ *shoppb.WatchRequest, s *grain.Stream[*shoppb.Change]) error {
	for i := range downloadParts {
		if err := s.Send(&shoppb.Change{Item: fmt.Sprintf("%02d", i) + strings.Repeat("x", 500_000)}); err != nil {
			return err
		}
	}
	s.Close(nil)
	return nil
}

func TestStream_DownloadIsFastAndDelaysNoCall(t *testing.T) {
	const roundTrip = 40 * time.Millisecond
	kind := shoppb.NewCartKind(func() shoppb.CartGrain { return download{} })
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		client := shoppb.NewCartGrainClient(c.AddClient().Cluster, "ada")
		_, err := client.Items(t.Context(), nil)
		require.NoError(t, err)
		c.Network.Shape(testkit.Link{Latency: roundTrip / 2, Window: 64 << 20})
		called := make(chan error, 1)
		time.AfterFunc(roundTrip+time.Millisecond, func() { // follows the requests for the first parts
			_, err := client.Items(within(t, roundTrip+time.Millisecond), nil)
			called <- err
		})
		began, parts := time.Now(), 0
		for part, err := range client.Watch(t.Context(), nil) {
			require.NoError(t, err)
			require.Equal(t, fmt.Sprintf("%02d", parts), part.GetItem()[:2])
			parts++
		}
		assert.Equal(t, downloadParts, parts)
		assert.LessOrEqual(t, time.Since(began), 10*roundTrip, "one lane carries only two parts in a round trip")
		assert.NoError(t, <-called, "another call must not wait for the stream")
	}, testkit.WithKinds(kind), testkit.WithSharedMessages())
}
