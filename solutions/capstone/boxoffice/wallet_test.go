package boxoffice

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestCharge_RefundsCreditIfDeclined(t *testing.T) {
	kinds := func(store state.Store) []cluster.Kind {
		return Kinds(theater.Env{Store: store, Payments: new(payments.Fake)})
	}
	testkit.RunGrain(t, kinds, theater.WalletGrainID("ann"), func(t *testing.T, g *testkit.Grain[account]) {
		g.SetState(&account{Cents: 5_00})

		purchase := &theater.Purchase{Show: "hamlet", Seat: 7, Card: payments.Declined, Credit: 20_00}
		_, err := theater.NewWalletStepsGrainClient(g.Node, "ann").Charge(t.Context(), purchase)
		require.NoError(t, err)

		assert.Equal(t, &account{Cents: 25_00}, g.State())
		posted := g.Posted()
		require.Len(t, posted, 1)
		assert.Equal(t, theater.ShowGrainID("hamlet"), posted[0].To)
		assert.EqualExportedValues(t, &theater.Outcome{Seat: 7, Paid: false}, posted[0].Message)
	})
}

// silentProvider counts the charges, and never answers one.
type silentProvider struct{ attempts atomic.Int64 }

func (p *silentProvider) Charge(ctx context.Context, _ payments.Charge) error {
	p.attempts.Add(1)
	<-ctx.Done()
	return ctx.Err()
}

func TestCharge_OutlastsSilentProvider(t *testing.T) {
	provider := new(silentProvider)
	kinds := Kinds(theater.Env{Store: memory.New(), Payments: provider})
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0).Cluster
		_, err := theater.NewWalletStepsGrainClient(node, "ann").Pay(t.Context(), &theater.Purchase{Show: "hamlet", Seat: 7})
		require.NoError(t, err)
		testkit.Advance(time.Second)
		require.EqualValues(t, 1, provider.attempts.Load())

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err = theater.NewWalletGrainClient(node, "ann").Balance(ctx, &emptypb.Empty{})
		require.NoError(t, err, "the wallet must answer during a charge")

		for range 10 {
			before := provider.attempts.Load()
			testkit.Advance(90 * time.Second)
			require.Greater(t, provider.attempts.Load(), before, "a charge must time out, and be retried within a minute")
		}
	}, testkit.WithKinds(kinds...), testkit.WithLookup(partition.New()))
}
