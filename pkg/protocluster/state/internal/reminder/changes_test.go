package reminder_test

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/reminder"
)

func TestChanges_FindsTheLastReminderAfterRollbacks(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	const names = 32 // twice the number from which they are indexed
	var draft reminder.Changes
	var savepoints []reminder.Changes
	for serial := range uint64(2000) {
		switch n := random.IntN(10); {
		case n == 0:
			savepoints = append(savepoints, draft)
		case n == 1 && len(savepoints) > 0:
			draft, savepoints = savepoints[len(savepoints)-1], savepoints[:len(savepoints)-1]
		default:
			draft.Add(reminder.Rows{Name: strconv.Itoa(random.IntN(names)), Serial: serial + 1})
		}

		name := strconv.Itoa(random.IntN(names))
		var want uint64
		for _, r := range slices.Backward(draft.All) {
			if r.Name == name {
				want = r.Serial
				break
			}
		}
		if got, ok := draft.Last(name); got.Serial != want || ok != (want != 0) {
			t.Fatalf("Last(%q) = serial %d, %t, want serial %d", name, got.Serial, ok, want)
		}
	}
}
