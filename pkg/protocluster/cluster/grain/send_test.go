package grain_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A countingBell has two methods with the same request.
type countingBell struct{ rings, tolls atomic.Int64 }

func (b *countingBell) Ring(grain.Context, *emptypb.Empty) (*emptypb.Empty, error) {
	b.rings.Add(1)
	return nil, nil
}

func (b *countingBell) Toll(grain.Context, *emptypb.Empty) (*emptypb.Empty, error) {
	b.tolls.Add(1)
	return nil, nil
}

func (b *countingBell) kind() cluster.Kind {
	return shoppb.NewBellKind(func() shoppb.BellGrain { return b })
}

func TestSend_NamesItsMethod(t *testing.T) {
	b := new(countingBell)
	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		for i := range 10 { // enough identities to cover both nodes
			require.NoError(t, shoppb.NewBellGrainClient(c.Node(0).Cluster, fmt.Sprint(i)).SendRing(t.Context(), nil))
		}
		testkit.Advance(time.Second)

		assert.EqualValues(t, 10, b.rings.Load())
		assert.Zero(t, b.tolls.Load())
		assert.ErrorContains(t, shoppb.BellGrainClient{}.SendRing(t.Context(), nil), "client has no cluster")
	}, testkit.WithKinds(b.kind()))
}

func TestSend_RefusesAMessageThatSelectsNoMethod(t *testing.T) {
	bells := new(countingBell).kind()
	renamed := new(countingBell).kind()
	renamed.Name = "chime"
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		member, client := c.Node(0).Cluster, c.AddClient().Cluster
		for _, err := range []error{
			cluster.Send(t.Context(), member, bells.ID("1"), &emptypb.Empty{}),
			cluster.Send(t.Context(), member, renamed.ID("1"), &emptypb.Empty{}),
			cluster.Send(t.Context(), client, bells.ID("1"), &emptypb.Empty{}), // it links the service
		} {
			assert.ErrorIs(t, err, actor.ErrPermanent)
			assert.ErrorContains(t, err, "the methods Ring and Toll")
			assert.ErrorContains(t, err, "as in SendRing")
		}
	}, testkit.WithKinds(bells, renamed))
}

func TestSend_LetsARawActorHaveTheNameOfAService(t *testing.T) {
	raw := cluster.NewKind(shoppb.BellGrainKind, actor.PropsFromFunc(func(actor.Context) {}))
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		assert.NoError(t, cluster.Send(t.Context(), c.Node(0).Cluster, raw.ID("1"), &emptypb.Empty{}))
	}, testkit.WithKinds(raw))
}
