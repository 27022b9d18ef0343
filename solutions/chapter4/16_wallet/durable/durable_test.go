package durable_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
	"github.com/protocluster/workshop/solutions/chapter4/16_wallet/durable"
)

// Explore kills and pauses members and loses messages at every step of the deposits.
func TestKind_PassesTheAudit(t *testing.T) {
	register := testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
		c.Remote = c.Remote.With(remote.WithTypes(durable.Deposit{}))
		return c
	})
	testkit.Explore(t, testkit.Scenario{
		Claim: "Every acknowledged deposit is in the balance exactly once.",
		Kinds: func(store state.Store) []cluster.Kind { return []cluster.Kind{durable.Kind(store)} },
		Run: func(ctx context.Context, c *cluster.Cluster) error {
			for _, amount := range []int64{10, 20} {
				if _, err := pay(ctx, c, amount); err != nil {
					return err
				}
			}
			return nil
		},
		Check: func(ctx context.Context, c *cluster.Cluster) error {
			got, err := pay(ctx, c, 0)
			if err == nil && got != 30 {
				err = fmt.Errorf("the balance is %d, want 30", got)
			}
			return err
		},
		Options: []testkit.ClusterOption{register},
		Random:  -1,
	})
}

// pay retries a deposit until it is acknowledged.
func pay(ctx context.Context, c *cluster.Cluster, amount int64) (int64, error) {
	for {
		balance, err := durable.Pay(ctx, c, "ada", durable.Deposit{Amount: amount}, fmt.Sprint("d", amount))
		if err == nil || ctx.Err() != nil {
			return balance, err
		}
		<-time.After(time.Second)
	}
}
