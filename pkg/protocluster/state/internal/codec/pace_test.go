package codec_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
)

// Each row makes 1,000 calls, a millisecond apart.
func TestPace(t *testing.T) {
	always := func(d time.Duration) func(int) time.Duration { return func(int) time.Duration { return d } }
	for _, tt := range []struct {
		name string
		size int
		took func(call int) time.Duration
		want int
	}{
		{"small", 200, always(time.Millisecond), 1000},
		{"quick", 0, always(4 * time.Microsecond), 1000},
		{"virtual time", 50_000, always(0), 1000},
		{"a tenth is enough", 50_000, always(100 * time.Microsecond), 1000},
		{"preempted now and then", 0, func(call int) time.Duration { return time.Duration(call%2) * time.Second }, 1000},
		{"large", 50_000, always(time.Millisecond), 112}, // of 1,112 ms
		{"slow", 0, always(10 * time.Millisecond), 13},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var p codec.CheckLimiter
				var budget codec.CheckBudget
				checks := 0
				for call := range 1000 {
					if p.Due() {
						began := time.Now()
						<-time.After(tt.took(call))
						p.Checked(began, tt.size, &budget)
						checks++
					}
					<-time.After(time.Millisecond)
				}
				assert.Equal(t, tt.want, checks)
			})
		})
	}
}

func TestPace_ActivationsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var budget codec.CheckBudget
		var limiters [20]codec.CheckLimiter
		var checks [len(limiters)]int
		for end := time.Now().Add(10 * time.Second); time.Now().Before(end); <-time.After(time.Millisecond) {
			for i := range limiters {
				if limiters[i].Due() {
					began := time.Now()
					<-time.After(time.Millisecond)
					limiters[i].Checked(began, 50_000, &budget)
					checks[i]++
				}
			}
		}
		for _, n := range checks {
			assert.InDelta(t, 1000/len(limiters), n, 2)
		}
	})
}
