package semaphore_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// Two members write the semaphore in turns, and each claims a start every ten milliseconds.
func TestSemaphore_KeepsTheRateWithASecondOfSkew(t *testing.T) {
	for _, rate := range []float64{0.5, 10, 100} {
		var l semaphore.State
		var holders [2]semaphore.MemberCount
		var clocks [2]semaphore.Clock
		starts := 0
		for tick := range 12_000 {
			i := tick % 2
			local := time.Unix(1e9+int64(i), 0).Add(time.Duration(tick) * 5 * time.Millisecond)
			u := holders[i].Claim([]semaphore.Claim{{Offered: true}})
			u.Member, u.Limit = string(rune('a'+i)), semaphore.Limit{PerSecond: rate}
			grants, _ := l.Apply(u, clocks[i].Stamp(&l, local))
			if holders[i].ApplyGrants(u.Serial, grants); grants[0].OK {
				starts++
				holders[i].Free("")
			}
		}
		assert.GreaterOrEqual(t, float64(starts), 60*rate)
		assert.LessOrEqual(t, float64(starts), 62*rate+1, "a minute, the skew, and the starts that are claimed ahead")
	}
}

func TestSemaphore_ForgetsAStartFromAWrongClock(t *testing.T) {
	now := time.Unix(1e9, 0)
	l := semaphore.State{LastStart: now.Add(24 * time.Hour), Clock: now.Add(24 * time.Hour)}
	u := new(semaphore.MemberCount).Claim([]semaphore.Claim{{}})
	u.Limit.PerSecond = 1
	grants, _ := l.Apply(u, new(semaphore.Clock).Stamp(&l, now))
	assert.Equal(t, []semaphore.Grant{{OK: true}}, grants)
}

func TestSemaphore_TakesBackAStartThatItsMemberNeverLearnedOf(t *testing.T) {
	var l semaphore.State
	var count semaphore.MemberCount
	for _, want := range []bool{true, true, false} {
		u := count.Claim([]semaphore.Claim{{Offered: true}})
		u.Limit.PerSecond = 1.0 / 3600
		grants, _ := l.Apply(u, time.Unix(1e9, 0))
		require.Equal(t, want, grants[0].OK)
		if isLost := u.Serial == 1; !isLost {
			count.ApplyGrants(u.Serial, grants)
		}
	}
}

func TestSemaphore_Format(t *testing.T) {
	const stored = `{"members":{"m1":{"epoch":7,"serial":9,"limit":{"inProgress":4,"perSecond":0.5,"perGroup":2},"places":{"acme":2},` +
		`"unqueued":1}},"waiting":true,"lastStart":"2026-01-02T03:04:05Z","refund":{"member":"m1","serial":9,"before":"2026-01-02T03:04:03Z"},` +
		`"clock":"2026-01-02T03:04:06Z","lost":{"calls":3,"at":"2026-01-02T03:04:00Z"}}`
	var l semaphore.State
	require.NoError(t, json.Unmarshal([]byte(stored), &l))
	again, err := json.Marshal(l)
	require.NoError(t, err)
	assert.JSONEq(t, stored, string(again))
}
