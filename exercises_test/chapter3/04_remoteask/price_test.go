package remoteask_test

import (
	"context"
	"math/rand/v2"
	"testing"

	remoteask "github.com/protocluster/workshop/chapters/chapter3/04_remoteask"
	"github.com/protocluster/workshop/exercises_test/internal/price"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func TestPrice(t *testing.T) {
	price.Tag(t, "Send 1,000 requests in sequence, each of which gets an immediate reply.",
		func(t *testing.T, s *story.Story, _ *rand.Rand) []price.Cost {
			var table *remoteask.Table
			table = remoteask.New(func(number uint64, message any) error {
				table.Reply(number, message)
				return nil
			})
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var failed error
			each := testing.AllocsPerRun(1000, func() {
				if _, err := table.Ask(ctx, "?"); err != nil {
					failed = err
				}
			})
			s.Need(failed, story.Failure{Happened: "Ask failed, although the reply arrived immediately."})
			return []price.Cost{price.Allocated("allocations per request", each, "A request can reuse the channel and table entry of one that has completed.")}
		})
}
