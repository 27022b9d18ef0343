package banktest

import (
	"context"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// RunCommands runs an account whose Transfer method passes its To field to handle. The function call makes such a call.
func RunCommands(t *testing.T, handle func(ctx grain.Context, command string) error,
	f func(t *testing.T, store *memory.Store, call func(command string, opts ...cluster.CallOption) error), filters ...cluster.Filter,
) {
	t.Helper()
	store := memory.New()
	kinds := Accounts(Account{func(ctx grain.Context, r *bankpb.TransferRequest) error { return handle(ctx, r.GetTo()) }})(store)
	testkit.Run(t, 0, func(t *testing.T, c *testkit.Cluster) {
		ada := bankpb.NewAccountGrainClient(c.Add(cluster.WithKinds(kinds...), cluster.WithIncomingFilters(filters...)).Cluster, "ada")
		f(t, store, func(command string, opts ...cluster.CallOption) error {
			_, err := ada.Transfer(t.Context(), &bankpb.TransferRequest{To: command}, opts...)
			return err
		})
		testkit.Advance(10 * time.Second)
	})
}

// Slowly awaits d, and then calls then.
func Slowly(ctx grain.Context, d time.Duration, then func() error) error {
	_, err := grain.Await(ctx, func(context.Context) (time.Time, error) { return <-time.After(d), nil },
		func(time.Time, error) (*bankpb.Money, error) { return nil, then() })
	return err
}

// Bill schedules the command "bill" for the given time, or cancels it if that is zero.
func Bill(ctx grain.Context, at time.Time) error {
	self := grain.NewClient(ctx.Cluster(), bankpb.AccountGrainKind, "ada")
	transfer := grain.Method{Name: bankpb.AccountGrainTransferMethod.Name()}
	if at.IsZero() {
		return grain.Unschedule(ctx, self, transfer, &bankpb.TransferRequest{To: "bill"})
	}
	return grain.Schedule(ctx, self, transfer, &bankpb.TransferRequest{To: "bill"}, at, 0)
}

// BillEvery schedules the command "bill" from the given time.
func BillEvery(ctx grain.Context, from time.Time, every time.Duration) error {
	return grain.Schedule(ctx, grain.NewClient(ctx.Cluster(), bankpb.AccountGrainKind, "ada"),
		grain.Method{Name: bankpb.AccountGrainTransferMethod.Name()}, &bankpb.TransferRequest{To: "bill"}, from, every)
}

// BillEveryMinute is BillEvery with an interval of a minute.
func BillEveryMinute(ctx grain.Context, from time.Time) error {
	return BillEvery(ctx, from, time.Minute)
}
