package adversary_test

import (
	"encoding/json"
	"flag"
	"math/rand/v2"
	"os"
	"testing"

	adversary "github.com/protocluster/workshop/chapters/chapter4/14_adversary"
	"github.com/protocluster/workshop/exercises_test/internal/takeover"
)

var runsFile = flag.String("runs", "", "write the runs to this `file`")

// TestWriteRuns records who serves when, for 1,000 seeded schedules on each design.
func TestWriteRuns(t *testing.T) {
	var runs []map[string]any
	r := rand.New(rand.NewPCG(1, 1))
	for level, d := range []design{design1, design2, design3, design4, lease} {
		for i := range 1000 {
			faults := takeover.RandomSchedule(r)
			if i%2 == 0 { // Tenths of a second make events coincide, but a player can also type hundredths.
				faults[0].From -= adversary.Seconds(r.IntN(11)) / 100
				faults[0].Until += adversary.Seconds(r.IntN(11)) / 100
			}
			run := simulate(d, faults)
			changes, end := run.Serving()
			runs = append(runs, map[string]any{"level": level, "faults": faults, "changes": changes, "end": end, "broken": run.Broken()})
		}
	}
	data, err := json.Marshal(runs)
	if err == nil {
		err = os.WriteFile(*runsFile, data, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}
