package activation

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

func TestUnstarted_SummarizesTheKindsOfDiscardedRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var u failureHistory
		began, rare, first := time.Now(), Identity{Kind: "rare", Identity: "1"}, Identity{Kind: "user", Identity: "0"}
		u.add(rare, errDown)
		assert.Zero(t, u.of(Identity{Kind: "rare", Identity: "2"}), "no record has been discarded")
		<-time.After(time.Second)
		const n = 3 * maxUnstarted
		for i := range n {
			u.add(Identity{Kind: "user", Identity: strconv.Itoa(i)}, errDown)
		}
		assert.LessOrEqual(t, len(u.newer)+len(u.older), 2*maxUnstarted)
		assert.Equal(t, inspect.Status{Kind: inspect.StartFailure{Times: 1, Last: began, Error: errDown.Error()}, Discarded: began}, u.of(rare))
		assert.Equal(t, n, u.of(first).Kind.Times)
		assert.Zero(t, u.of(Identity{Kind: "other", Identity: "1"}))

		<-time.After(2 * countPeriod)
		u.add(Identity{Kind: "user", Identity: "new"}, errDown)
		assert.Equal(t, 1, u.of(first).Kind.Times, "only recent failures count")
	})
}
