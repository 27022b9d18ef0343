package stored

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

func TestChanges_FindsTheLastReminderAfterRollbacks(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	const names = 2 * minIndexed
	var draft changes
	var savepoints []changes
	for serial := range uint64(2000) {
		switch n := random.IntN(10); {
		case n == 0:
			savepoints = append(savepoints, draft)
		case n == 1 && len(savepoints) > 0:
			draft, savepoints = savepoints[len(savepoints)-1], savepoints[:len(savepoints)-1]
		default:
			draft.addReminder(reminderRows{Name: strconv.Itoa(random.IntN(names)), Serial: serial + 1})
		}

		name := strconv.Itoa(random.IntN(names))
		var want uint64
		for _, r := range slices.Backward(draft.reminders) {
			if r.Name == name {
				want = r.Serial
				break
			}
		}
		if got, ok := draft.lastReminderChange(name); got.Serial != want || ok != (want != 0) {
			t.Fatalf("lastReminderChange(%q) = serial %d, %t, want serial %d", name, got.Serial, ok, want)
		}
	}
}
