package testkit_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// An order that has timed out must not be completed by a late confirmation.
func lateConfirmation(bug bool, timeout time.Duration) testkit.Scenario {
	order := func(ctx actor.Context, steps *Roster) {
		switch ctx.Message().(type) {
		case Claim:
			if once(&steps.Names, "placed") {
				state.Post(ctx, id("payment", "1"), Deposit{})
				state.Remind(ctx, state.Reminder{At: time.Now().Add(timeout)})
			}
			ctx.Respond(true)
		case Deposit:
			if bug || len(steps.Names) == 1 {
				once(&steps.Names, "shipped")
			}
		case *state.Reminder:
			if len(steps.Names) == 1 {
				once(&steps.Names, "canceled")
			}
		case Query:
			ctx.Respond(len(steps.Names))
		}
	}
	payment := func(ctx actor.Context, _ *Status) {
		if m, ok := ctx.Message().(Deposit); ok {
			state.Post(ctx, id("order", "1"), m)
		}
	}
	return scenario(func(store state.Store) []cluster.Kind {
		return []cluster.Kind{stateful("order", store, order), stateful("payment", store, payment), state.Reminders(store)}
	}, sendAll(id("order", "1"), Claim{"ada"}), answers(id("order", "1"), 2))
}

func TestExplore_OutlastsTimers(t *testing.T) {
	if testing.Short() {
		t.Skip("runs about eighty clusters")
	}
	s := lateConfirmation(true, time.Minute)
	s.Members, s.Random = 1, -1
	r := testkit.Search(t, s, "")
	assert.False(t, r.Failed, r.Text)
	assert.Contains(t, r.Text, "No fault outlasted the scenario's timer of 1m0s")

	s.Outlast = []time.Duration{time.Minute}
	assert.Equal(t, "delay@receive:payment/1#1~1m6s", failingSchedule(t, testkit.Search(t, s, "")))
}

func TestExplore_CorrectServiceSurvivesLongFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("runs about eighty clusters")
	}
	s := lateConfirmation(false, 30*time.Second)
	s.Members, s.Random, s.Outlast, s.MustFinish = 2, 5, []time.Duration{30 * time.Second}, true
	testkit.Explore(t, s)
}

func TestExplore_ReplaysLongFault(t *testing.T) {
	s := small(lateConfirmation(true, 20*time.Second))
	assert.False(t, testkit.Search(t, s, "delay@receive:payment/1#1~5s").Failed)
	assert.Contains(t, testkit.Search(t, s, "delay@receive:payment/1#1~26s").Text, "order/1 has 3, want 2")
}

func TestExternal_DelayEndsWithContext(t *testing.T) {
	var first error
	s := postedCharge(func(ctx actor.Context, charge func(context.Context) error) error {
		limited, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		err := charge(limited)
		first = errors.Join(first, err)
		return err
	})
	assert.Contains(t, testkit.Search(t, s, "delay@response:the+bank#1~10s").Text, "charged 2 times")
	assert.ErrorIs(t, first, context.DeadlineExceeded)
}
