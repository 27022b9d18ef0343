package persistence_test

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A series is the times of a schedule, in minutes since the test began.
type series struct{ from, every int }

// latest returns the last time of s that is not after now, or -1.
func (s series) latest(now int) int {
	if now < s.from {
		return -1
	}
	return now - (now-s.from)%s.every
}

// However a schedule is moved, it runs once if it begins in the past, and then exactly when one of its times comes.
func TestSchedule_MovedAtRandomNeitherRepeatsNorSkips_Slow(t *testing.T) {
	for _, seed := range soak.Seeds(t, uint64(40)) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { testMoves(t, rand.New(rand.NewPCG(seed, 0))) })
	}
}

func testMoves(t *testing.T, random *rand.Rand) {
	t.Helper()
	var start time.Time
	var current series
	awaits, reactivates := random.IntN(2) == 0, random.IntN(2) == 0
	banktest.RunCommands(t, func(ctx grain.Context, command string) error {
		switch {
		case command == "bill" && awaits:
			return banktest.Slowly(ctx, 5*time.Second, func() error { return banktest.AddCharge(ctx) })
		case command == "bill":
			return banktest.AddCharge(ctx)
		case command == "stop":
			ctx.Stop(ctx.Self())
			return nil
		}
		return banktest.BillEvery(ctx, start.Add(time.Duration(current.from)*time.Minute), time.Duration(current.every)*time.Minute)
	}, func(t *testing.T, store *memory.Store, call func(string, ...cluster.CallOption) error) {
		start = time.Now()
		bills := 0
		var history []string
		for now := range 5 {
			// An occurrence that awaits is still running at the first move.
			testkit.Advance(time.Until(start.Add(time.Duration(now)*time.Minute + 3*time.Second)))
			for range 3 {
				current = series{from: random.IntN(now + 3), every: 1 + random.IntN(2)}
				history = append(history, fmt.Sprintf("at %d %+v", now, current))
				require.NoError(t, call("move"))
				if len(history) == 1 && current.from == 0 {
					bills++
				}
				testkit.Advance(15 * time.Second)
				require.EqualValues(t, bills, banktest.SavingsOf(t, store, "ada").Cents, history)
				if reactivates {
					require.NoError(t, call("stop"))
				}
			}
			if current.latest(now+1) == now+1 {
				bills++
			}
		}
	})
}
