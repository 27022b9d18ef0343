package boxoffice

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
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
