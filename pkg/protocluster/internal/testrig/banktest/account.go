package banktest

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// Savings is the state of an account or a job.
type Savings struct {
	Cents int64
	Steps []string // the principal and message ID of each internal call
}

// Account implements bankpb.AccountFeesGrain. If Before is set, Transfer calls it instead of transferring.
type Account struct {
	Before func(ctx grain.Context, r *bankpb.TransferRequest) error
}

// Transfer posts a credit to another account.
func (a Account) Transfer(ctx grain.Context, r *bankpb.TransferRequest) (*bankpb.Money, error) {
	if a.Before != nil {
		return nil, a.Before(ctx, r)
	}
	s := state.Of[Savings](ctx)
	s.Cents -= r.GetCents()
	err := bankpb.NewAccountGrainClient(ctx.Cluster(), r.GetTo()).PostCredit(ctx, &bankpb.Money{Cents: r.GetCents()})
	if s.Cents < 0 {
		return nil, status.Error(codes.FailedPrecondition, "insufficient funds")
	}
	return &bankpb.Money{Cents: s.Cents}, err
}

// Balance returns the account's cents.
func (Account) Balance(ctx grain.Context, _ *emptypb.Empty) (*bankpb.Money, error) {
	return &bankpb.Money{Cents: state.Of[Savings](ctx).Cents}, nil
}

// Credit adds to the balance, and records the call in Steps.
func (Account) Credit(ctx grain.Context, m *bankpb.Money) (*emptypb.Empty, error) {
	s := state.Of[Savings](ctx)
	s.Cents += m.GetCents()
	s.Steps = append(s.Steps, cluster.PrincipalOf(ctx)+"|"+state.MessageID(ctx))
	return nil, nil
}

// ChargeFee is a negative Credit.
func (a Account) ChargeFee(ctx grain.Context, m *bankpb.Money) (*emptypb.Empty, error) {
	return a.Credit(ctx, &bankpb.Money{Cents: -m.GetCents()})
}

// Accounts returns a function that creates the durable kind of a.
func Accounts(a Account, opts ...cluster.KindOption) func(state.Store) []cluster.Kind {
	return func(store state.Store) []cluster.Kind {
		opts := append([]cluster.KindOption{state.Durable(store, state.Type[Savings]{})}, opts...)
		return []cluster.Kind{bankpb.NewAccountFeesKind(func() bankpb.AccountFeesGrain { return a }, opts...)}
	}
}

// SavingsOf returns the stored state of an account.
func SavingsOf(t *testing.T, store state.Store, name string) Savings {
	t.Helper()
	return StoredSavings(t, store, bankpb.AccountGrainID(name))
}

// StoredSavings returns the stored state of any identity.
func StoredSavings(t *testing.T, store state.Store, id cluster.Identity) (s Savings) {
	t.Helper()
	r, err := store.Load(t.Context(), id, actor.Token{})
	require.NoError(t, err)
	if r.State.JSON != nil {
		require.NoError(t, json.Unmarshal(r.State.JSON, &s))
	}
	return s
}

// AddCharge counts a charge as one cent.
func AddCharge(ctx grain.Context) error {
	state.Of[Savings](ctx).Cents++
	return nil
}

// ErrProviderDown is an error that is worth retrying.
var ErrProviderDown = errors.New("the provider is down")

// Week is how long a kind retries a call by default.
const Week = 7 * 24 * time.Hour
