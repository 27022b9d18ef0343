package service_test

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestDrain_RequestFinishesAfterAStayHasRunOut(t *testing.T) {
	j := &banktest.Jobs{Work: banktest.Taking(time.Hour)}
	j.OnPlace = func(ctx grain.Context, r *bankpb.ChargeRequest) error {
		if r.GetCard() == "posted" {
			return bankpb.OrderGrainSelf(ctx).PostCharge(ctx, r)
		}
		return banktest.Taking(3*time.Second)(ctx, banktest.Attempt{})
	}
	j.Run(t, 2, func() {
		j.Order("1", "posted")
		testkit.Advance(time.Second)
		client := j.Nodes.AddClient()
		host := j.Nodes.Node(j.Nodes.NodeOf(client, bankpb.OrderGrainID("1"))).Cluster
		var left sync.WaitGroup
		defer left.Wait()
		left.Go(func() { assert.NoError(j, service.LeaveWithin(j.Context(), host, 10*time.Second)) })
		testkit.Advance(8 * time.Second)
		began := time.Now()
		_, err := bankpb.NewOrderGrainClient(client.Cluster, "1").Place(j.Context(), &bankpb.PlaceRequest{})
		require.NoError(j, err)
		assert.Less(j, time.Since(began), 4*time.Second, "the request must not start over")
	})
}
