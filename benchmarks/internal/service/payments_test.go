package service

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
)

// faultyBank loses or doubles the deposits of one account.
type faultyBank struct {
	bank

	factor int64
}

func (b faultyBank) balance(_ context.Context, account string) (int64, error) {
	if account == "7" {
		return b.factor, nil
	}
	return 1, nil
}

func TestAudit_DetectsLostAndDoubledPayments(t *testing.T) {
	audit := func(factor int64) error {
		return payments{callers, 1, depositToOwn}.audit(t.Context(), faultyBank{factor: factor}, map[string]int64{})
	}
	require.NoError(t, audit(1))
	require.ErrorContains(t, audit(0), "account 7 is 0, want 1")
	require.ErrorContains(t, audit(2), "account 7 is 2, want 1")
}

// The latency workloads would flatter the library if credited returned before the commit.
func TestWallets_CreditedWaitsForTheCommit(t *testing.T) {
	for _, s := range stores() {
		t.Run(s.name, func(t *testing.T) {
			ctx := t.Context()
			place, release, err := s.open(ctx)
			require.NoError(t, err)
			defer func() { require.NoError(t, release()) }()
			b, err := batchedGrains(1)(ctx, s, place)
			require.NoError(t, err)
			defer func() { require.NoError(t, b.close()) }()
			for range 50 {
				require.NoError(t, b.pay(ctx, "ada", "bob"))
				_, err := b.credited(ctx, "bob")
				require.NoError(t, err)
				var left int
				require.NoError(t, b.(*wallets).db.QueryRowContext(ctx, `SELECT count(*) FROM grain_outbox`).Scan(&left))
				require.Zero(t, left, "messages in the outbox")
			}
		})
	}
}
