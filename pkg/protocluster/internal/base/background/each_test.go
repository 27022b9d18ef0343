package background_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

func TestEach_MakesEveryCallOnceWithinTheLimit(t *testing.T) {
	for n, rounds := range map[int]time.Duration{0: 0, 1: 1, 3: 1, 4: 2, 10: 4} {
		synctest.Test(t, func(t *testing.T) {
			calls := make([]int, n)
			began := time.Now()
			require.NoError(t, background.Each(n, 3, func(i int) error {
				calls[i]++
				background.Sleep(t.Context(), time.Second)
				return nil
			}))

			assert.Equal(t, rounds*time.Second, time.Since(began), "%d calls", n)
			for i, count := range calls {
				assert.Equal(t, 1, count, "call %d of %d", i, n)
			}
		})
	}
}

func TestEach_StopsAfterAnErrorAndReturnsTheLowest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		finished := make([]bool, 5)
		err := background.Each(len(finished), 3, func(i int) error {
			background.Sleep(t.Context(), time.Duration(3-i)*time.Second)
			finished[i] = true
			if i == 0 {
				return nil
			}
			return fmt.Errorf("call %d", i)
		})

		require.EqualError(t, err, "call 1")
		assert.Equal(t, []bool{true, true, true, false, false}, finished)
	})
}
