package state_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"testing"

	state "github.com/protocluster/workshop/chapters/chapter4/10_state"
	"github.com/protocluster/workshop/exercises_test/internal/price"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// countingStore is a store that counts the bytes saved.
type countingStore struct {
	*store
	bytes int
}

func (sc *countingStore) Save(ctx context.Context, id cluster.Identity, s state.Snapshot) error {
	sc.bytes += len(s.Data)
	return sc.store.Save(ctx, id, s)
}

func TestPrice(t *testing.T) {
	price.Tag(t, "An account receives 300 deposits. Each request ID is 16 random bytes, written as 32 hex digits.",
		func(t *testing.T, s *story.Story, r *rand.Rand) []price.Cost {
			const deposits, random = 300, 16
			sc := &countingStore{store: newStore(t, s)}
			a := state.NewAccount(savings, sc)
			var requests []string
			for range deposits {
				requests = append(requests, fmt.Sprintf("%016x%016x", r.Uint64(), r.Uint64()))
				_, err := a.Apply(t.Context(), state.Deposit{Request: requests[len(requests)-1], Amount: 1})
				s.Need(err, story.Failure{Happened: "A deposit failed although the store is healthy."})
			}
			last, _ := sc.stored()
			known := 0
			for _, request := range requests {
				known += bytes.Count(last.Data, []byte(request))
			}
			return []price.Cost{
				{
					What: "bytes saved", Is: int64(sc.bytes), Least: deposits * random,
					Why:    "To detect duplicates, the 16 bytes of each request ID must be saved once.",
					Source: "Every Save writes the whole snapshot, including earlier replies. An append-only log would write only the new data.",
				},
				{
					What: "bytes in the last snapshot", Is: int64(len(last.Data)), Least: 100 * random,
					Why:    "Duplicates of the last 100 deposits must be detected.",
					Source: fmt.Sprintf("It holds the replies to %d deposits, at %d bytes each.", known, len(last.Data)/max(known, 1)),
				},
			}
		})
}
