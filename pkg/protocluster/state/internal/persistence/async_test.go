package persistence_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A laterJob returns grain.ErrLater from Charge, after it has passed the call to begin.
type laterJob struct {
	banktest.Job

	begin func(ctx grain.Context, attempt int)
}

func (j laterJob) Charge(ctx grain.Context, r *bankpb.ChargeRequest) (*emptypb.Empty, error) {
	j.Mu.Lock()
	j.Attempts = append(j.Attempts, banktest.Attempt{Card: r.GetCard()})
	attempt := len(j.Attempts)
	j.Mu.Unlock()
	j.begin(ctx, attempt)
	return nil, grain.ErrLater
}

func runLater(t *testing.T, j *banktest.Jobs, begin func(grain.Context, int), f func(), opts ...cluster.KindOption) {
	t.Helper()
	j.Store = memory.New()
	opts = append([]cluster.KindOption{state.Durable(j.Store, state.Type[banktest.Savings]{})}, opts...)
	j.RunKind(t, 1, f, bankpb.NewOrderKind(func() bankpb.OrderGrain { return laterJob{banktest.Job{Jobs: j}, begin} }, opts...))
}

func cardsOf(j *banktest.Jobs) (cards []string) {
	for _, a := range j.Made() {
		cards = append(cards, a.Card)
	}
	return cards
}

func requireEmptyOutbox(j *banktest.Jobs) {
	j.Helper()
	left, err := j.Store.Inbox(j.Context(), driver.InboxQuery{To: bankpb.OrderGrainID("1"), Now: time.Now().Add(banktest.Week), Limit: 10})
	require.NoError(j, err)
	require.Empty(j, left.Messages)
	require.Empty(j, j.Parked())
}

func TestErrLater_PostedCallStaysUntilItIsAnswered(t *testing.T) {
	failOnce := func(attempt int) any {
		if attempt == 1 {
			return banktest.ErrProviderDown
		}
		return &emptypb.Empty{}
	}
	for name, begin := range map[string]func(grain.Context, int){
		"at once":   func(ctx grain.Context, n int) { ctx.Respond(failOnce(n)) },
		"racing":    func(ctx grain.Context, n int) { go ctx.Respond(failOnce(n)) },
		"goroutine": func(ctx grain.Context, n int) { time.AfterFunc(time.Minute, func() { ctx.Respond(failOnce(n)) }) },
		"continuation": func(ctx grain.Context, n int) {
			ctx.ReenterAfter(ctx.System().NewFuture(time.Second), func(any, error) { ctx.Respond(failOnce(n)) })
		},
		"goroutine of a continuation": func(ctx grain.Context, n int) {
			ctx.ReenterAfter(ctx.System().NewFuture(time.Second), func(any, error) {
				time.AfterFunc(time.Second, func() { ctx.Respond(failOnce(n)) })
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			j := new(banktest.Jobs)
			runLater(t, j, begin, func() {
				j.Order("1", "a", "b")
				testkit.Advance(5 * time.Minute)
				assert.Equal(j, []string{"a", "a", "b"}, cardsOf(j))
				requireEmptyOutbox(j)
			}, cluster.WithIdleTimeout(10*time.Second))
		})
	}
}

func TestErrLater_UnansweredCallRunsAgainOnTheNextMember(t *testing.T) {
	for name, replace := range map[string]func(*banktest.Jobs){
		"deploy": func(j *banktest.Jobs) { j.Deploy(0) },
		"crash": func(j *banktest.Jobs) {
			j.Nodes.Kill(0)
			j.Nodes.Restart(0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			j := new(banktest.Jobs)
			runLater(t, j, func(ctx grain.Context, attempt int) {
				if attempt > 1 {
					go ctx.Respond(&emptypb.Empty{})
				}
			}, func() {
				j.Order("1", "a")
				testkit.Advance(time.Minute)
				assert.Len(j, j.Made(), 1)
				replace(j)
				testkit.Advance(3 * time.Minute)
				assert.Len(j, j.Made(), 2)
				requireEmptyOutbox(j)
			})
		})
	}
}

// Another run would repeat the changes.
func TestErrLater_FailureAfterChangesParksTheCall(t *testing.T) {
	j := new(banktest.Jobs)
	runLater(t, j, func(ctx grain.Context, _ int) {
		state.Of[banktest.Savings](ctx).Cents++
		time.AfterFunc(time.Second, func() { ctx.Respond(banktest.ErrProviderDown) })
	}, func() {
		j.Order("1", "a")
		testkit.Advance(time.Minute)
		assert.Len(j, j.Parked(), 1)
		assert.EqualValues(j, 1, j.Saved("1").Cents)
	})
}

func TestErrLater_ScheduleWaitsForTheAnswer(t *testing.T) {
	j := &banktest.Jobs{OnPlace: func(ctx grain.Context, _ *bankpb.ChargeRequest) error {
		return bankpb.OrderGrainSelf(ctx).ScheduleCharge(ctx, nil, time.Time{}, 10*time.Second)
	}}
	runLater(t, j, func(ctx grain.Context, _ int) {
		time.AfterFunc(25*time.Second, func() { ctx.Respond(&emptypb.Empty{}) })
	}, func() {
		j.Order("1", "a")
		testkit.Advance(time.Minute)
		assert.Len(j, j.Made(), 3)
	})
}
