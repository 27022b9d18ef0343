package testkit_test

import (
	"context"
	"errors"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// The check wrongly expects the buyer who wins the first run to win always. A fault can change the
// winner, but so can the order alone.
func TestExplore_DoesNotBlameFaultForRace(t *testing.T) {
	s, first := small(seatSale(false)), ""
	s.Run = func(ctx context.Context, c *cluster.Cluster) error {
		var buyers sync.WaitGroup
		for _, buyer := range []string{"ada", "bob"} {
			buyers.Go(func() { _, _ = persist[any](ctx, c, id("seat", "A1"), Claim{buyer}) })
		}
		buyers.Wait()
		return nil
	}
	s.Check = func(ctx context.Context, c *cluster.Cluster) error {
		if first == "" {
			first, _ = cluster.Request[string](ctx, c, id("seat", "A1"), Query{})
		}
		return answers(id("seat", "A1"), first)(ctx, c)
	}
	r := testkit.Search(t, s, "") // has no random schedules, so only a fault can find the failure
	assert.Regexp(t, `^order=\d+$`, failingSchedule(t, r))
	assert.Contains(t, r.Text, "the failure depends on the order of concurrent calls")
}

// After the first failure, runs without a fault fail too, but for another reason.
func TestExplore_ShrinksToSameFailure(t *testing.T) {
	s, failed := small(retriedDeposit(true)), false
	check := s.Check
	s.Check = func(ctx context.Context, c *cluster.Cluster) error {
		err := check(ctx, c)
		if failed = failed || err != nil; failed && err == nil {
			return errors.New("something else")
		}
		return err
	}
	r := testkit.Search(t, s, "")
	assert.Equal(t, "lose@reply:wallet/ada#1", failingSchedule(t, r))
	assert.NotContains(t, r.Text, "something else")
}
