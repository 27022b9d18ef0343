package checker_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/internal/ledger"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const idle = 10 * time.Second

// visitQuiet makes an activation of a quiet user reply.
func visitQuiet(w *checker.Checker, activation, member string, visits int64) {
	c := ledger.Claim{User: checker.QuietUser(1), Member: member, Activation: activation}
	w.Began(c)
	w.QuietAnswered(time.Now(), checker.Answer{Claim: c, Visits: visits})
}

// serve makes the member m1 reply for a busy user throughout d.
func serve(w *checker.Checker, d time.Duration) {
	c := activation("busy", "m1", 7)
	w.Began(c)
	for range d / checker.Tick {
		testkit.Advance(checker.Tick)
		w.Answered(time.Now(), checker.Answer{Claim: c}, false)
	}
}

func TestChecker_CountsEvictions(t *testing.T) {
	silence := checker.Silence(idle)
	for _, row := range []struct {
		name               string
		meanwhile          func(w *checker.Checker)
		activation, member string // of the second reply; the first is from a on m1
		evicted, kept      int
	}{
		{"evicted", func(w *checker.Checker) { serve(w, silence) }, "b", "m1", 1, 0},
		{"kept", func(w *checker.Checker) { serve(w, silence) }, "a", "m1", 0, 1},
		{"too early", func(w *checker.Checker) { serve(w, idle+time.Second) }, "a", "m1", 0, 0},
		{"the member barely ran", func(w *checker.Checker) {
			testkit.Advance(10 * silence)
			serve(w, idle)
		}, "a", "m1", 0, 0},
		{"a failed request may have reached it", func(w *checker.Checker) {
			serve(w, silence)
			w.QuietFailed(checker.QuietUser(1))
		}, "a", "m1", 0, 0},
		{"moved", func(w *checker.Checker) { serve(w, silence) }, "b", "m2", 0, 0},
		{"its member restarted", func(w *checker.Checker) {
			serve(w, silence)
			w.Saw(8, []string{"m2"})
			w.Saw(9, []string{"m1", "m2"})
		}, "b", "m1", 0, 0},
		{"another member left", func(w *checker.Checker) {
			serve(w, silence)
			w.Saw(8, []string{"m1"})
		}, "b", "m1", 1, 0},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := checker.New(1)
				w.ExpectEvictions(idle)
				w.Saw(7, []string{"m1", "m2"})
				visitQuiet(w, "a", "m1", 1)
				row.meanwhile(w)
				visitQuiet(w, row.activation, row.member, 2)

				r := w.Report(time.Now())
				assert.Equal(t, checker.Evictions{Idle: idle, Evicted: row.evicted, Kept: row.kept}, r.Evictions)
				assert.Empty(t, r.Violations)
			})
		})
	}
}

// The scenarios' numbers are about the busy users, but the guarantees hold for all.
func TestChecker_ReportsOnlyViolationsOfQuietUsers(t *testing.T) {
	w := checker.New(1)
	w.ExpectEvictions(idle)
	visitQuiet(w, "a", "m1", 1)
	visitQuiet(w, "b", "m1", 1)
	w.QuietFailed(checker.QuietUser(1))

	r := w.Report(time.Time{})
	assert.Empty(t, r.Cells)
	assert.Empty(t, r.Homes)
	assert.Empty(t, r.Outages)
	assert.Equal(t, []checker.Kind{checker.Forgotten}, kinds(r))
}
