package stage

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/boxoffice"
	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A Scenario is a workload and an invariant for [Explore].
type Scenario struct {
	Claim   string
	HoldFor time.Duration
	// Run makes requests while faults are injected.
	Run func(ctx context.Context, c *crowd.Client) error
	// Check returns a failure, or nil if the claim holds. The seat map is that of "hamlet", in
	// the format of [Describe].
	Check func(seats string, audit crowd.Report) *story.Failure
}

// Explore runs a scenario under every single fault and a few combinations of faults. A failure
// is reported by [testkit.Explore] with its trace, and then explained as a story.
func Explore(t *testing.T, s Scenario) {
	t.Helper()
	report := story.Begin(t, s.Claim)
	needKinds(report, boxoffice.Kinds(theater.Env{Store: memory.New(), Payments: new(payments.Fake), HoldFor: s.HoldFor}))
	var (
		provider *payments.Fake
		client   *crowd.Client
		failure  = &story.Failure{Happened: "A valid request kept failing.", Lesson: "The trace above shows the request and its error."}
	)
	check := func(ctx context.Context) error {
		audit, err := client.Audit(ctx, provider.Charged())
		if err != nil {
			return err
		}
		if f := s.Check(Describe(audit.Shows["hamlet"]), audit); f != nil {
			failure = f
			return errors.New(f.Happened)
		}
		return nil
	}
	testkit.Explore(t, testkit.Scenario{
		Members: 2, Random: 5, Settle: 8 * time.Second, Budget: 10 * time.Minute,
		Options: []testkit.ClusterOption{withMessages()},
		Kinds: func(store state.Store) []cluster.Kind {
			provider = new(payments.Fake)
			return boxoffice.Kinds(theater.Env{Store: store, Payments: provider, HoldFor: s.HoldFor})
		},
		Run: func(ctx context.Context, node *cluster.Cluster) error {
			client = newClient(func() *cluster.Cluster { return node })
			return s.Run(ctx, client)
		},
		Check: func(ctx context.Context, _ *cluster.Cluster) error {
			if check(ctx) == nil {
				return nil
			}
			<-time.After(30 * time.Second) // a correct design may recover slowly
			return check(ctx)
		},
	})
	if t.Failed() {
		report.Fatal(*failure)
	}
}
