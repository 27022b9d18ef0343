package checker_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/internal/ledger"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// activation returns the claim of an activation of user 1.
func activation(name, member string, epoch uint64) ledger.Claim {
	return ledger.Claim{User: "1", Member: member, Activation: name, Epoch: epoch, Counter: 1}
}

func kinds(r *checker.Report) []checker.Kind {
	var all []checker.Kind
	for _, b := range r.Violations {
		all = append(all, b.Kind)
	}
	return all
}

func TestChecker_DetectsViolations(t *testing.T) {
	a, b := activation("a", "m1", 7), activation("b", "m2", 8)
	rows := []struct {
		name string
		play func(w *checker.Checker, start time.Time)
		want []checker.Kind
	}{
		{"sequential activations", func(w *checker.Checker, start time.Time) {
			w.Answered(start, checker.Answer{Claim: a, Recorded: 1}, true)
			w.Began(b)
			testkit.Advance(time.Second)
			w.Answered(time.Now(), checker.Answer{Claim: b, Recorded: 1}, false)
			w.Wrote(b, b)
		}, nil},
		{"late reply to an earlier request", func(w *checker.Checker, start time.Time) {
			testkit.Advance(time.Millisecond)
			w.Began(b)
			w.Answered(start, checker.Answer{Claim: a}, false)
		}, nil},
		{"rejected write", func(w *checker.Checker, _ time.Time) {
			w.Began(b)
			w.Refused(a, b)
		}, nil},
		{"reply from a replaced activation", func(w *checker.Checker, _ time.Time) {
			w.Began(b)
			testkit.Advance(time.Second)
			w.Answered(time.Now(), checker.Answer{Claim: a}, false)
		}, []checker.Kind{checker.Stale, checker.Overlap}},
		{"write by a replaced activation", func(w *checker.Checker, _ time.Time) {
			w.Began(b)
			w.Wrote(a, b)
		}, []checker.Kind{checker.Overlap}},
		{"lost write", func(w *checker.Checker, start time.Time) {
			w.Answered(start, checker.Answer{Claim: a, Recorded: 2}, true)
			w.Answered(start, checker.Answer{Claim: a, Recorded: 1}, false)
		}, []checker.Kind{checker.Lost}},
		{"persisted visits with one lost reply", func(w *checker.Checker, start time.Time) {
			w.Answered(start, checker.Answer{Claim: a, Visits: 5}, false)
			w.Answered(start, checker.Answer{Claim: a, Visits: 7}, false)
		}, nil},
		{"visits are not persisted", func(w *checker.Checker, start time.Time) {
			w.Answered(start, checker.Answer{Claim: a}, false)
			w.Answered(start, checker.Answer{Claim: a}, false)
		}, nil},
		{"lost visit", func(w *checker.Checker, start time.Time) {
			w.Answered(start, checker.Answer{Claim: a, Visits: 5}, false)
			w.Answered(start, checker.Answer{Claim: a, Visits: 5}, false)
		}, []checker.Kind{checker.Forgotten}},
		{"reply from an unknown activation", func(w *checker.Checker, start time.Time) {
			w.Answered(start, checker.Answer{Claim: b}, false)
		}, []checker.Kind{checker.Stale}},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := checker.New(3)
				w.Began(a)
				testkit.Advance(time.Millisecond)
				start := time.Now()
				row.play(w, start)
				r := w.Report(time.Time{})
				if got := kinds(r); !slices.Equal(got, row.want) {
					t.Errorf("violations = %v, want %v", r.Violations, row.want)
				}
				for _, kind := range []checker.Kind{checker.Overlap, checker.Stale, checker.Lost, checker.Forgotten} {
					if want := min(1, len(slices.DeleteFunc(slices.Clone(row.want), func(k checker.Kind) bool { return k != kind }))); r.Broken(kind) != want {
						t.Errorf("Broken(%s) = %d, want %d", kind, r.Broken(kind), want)
					}
				}
			})
		})
	}
}

func TestChecker_DescribesViolation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := checker.New(3)
		a, b := activation("a", "m1", 7), activation("b", "m2", 8)
		w.Began(a)
		w.Began(b)
		testkit.Advance(1500 * time.Millisecond)
		w.Answered(time.Now(), checker.Answer{Claim: a}, false)
		want := "m1 replied to a request sent 1.5s after m2 took over (fencing token 7.1 is older than 8.1)"
		if got := w.Report(time.Time{}).Violations[0]; got.Text != want || got.User != "1" || !got.At.Equal(time.Now()) {
			t.Errorf("violation = %v, want %q for user 1 at the current time", got, want)
		}
	})
}

func TestChecker_MeasuresOutages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := checker.New(3)
		answer := func(user string, sent time.Time) {
			w.Answered(sent, checker.Answer{Claim: ledger.Claim{User: user, Member: "m1", Activation: user}}, false)
		}
		for n := range 3 {
			w.Began(ledger.Claim{User: fmt.Sprint(n), Member: "m1", Activation: fmt.Sprint(n)})
			answer(fmt.Sprint(n), time.Now())
		}
		start := time.Now()
		testkit.Advance(time.Second)
		w.Failed("0", start, checker.Unknown)
		w.Failed("0", start, checker.NotExecuted) // the outage starts at the first failure
		w.Failed("1", time.Now(), checker.Refused)
		testkit.Advance(time.Second)
		if r := w.Report(start); r.Unavailable != 2 || len(r.Outages) != 2 || !r.Gaps()[0].Open {
			t.Errorf("%d unavailable users with outages %v, want 2 users with 2 ongoing outages", r.Unavailable, r.Outages)
		}
		answer("0", time.Now())
		testkit.Advance(checker.Slow + time.Millisecond)
		answer("1", time.Now())
		answer("2", time.Now().Add(-checker.Slow-time.Millisecond)) // a slow reply also counts as an outage
		r := w.Report(start)
		want := checker.OutageSummary{Users: 3, Longest: 2 * time.Second, Median: time.Second + checker.Slow + time.Millisecond}
		if got := r.OutageSummary(); got != want {
			t.Errorf("silence = %+v, want %+v", got, want)
		}
		if got, want := r.Gaps(), (checker.Gap{From: start, To: time.Now(), Users: 3}); len(got) != 1 || got[0] != want {
			t.Errorf("gaps = %v, want one, %v", got, want)
		}
		if got, want := r.Total(), (checker.Counts{Answered: 6, NotExecuted: 1, Unknown: 1, Failed: 1}); got != want {
			t.Errorf("total = %+v, want %+v", got, want)
		}
		if r := w.Report(time.Now().Add(time.Millisecond)); len(r.Outages) != 0 || r.OutageSummary() != (checker.OutageSummary{}) {
			t.Errorf("outages = %v, want none", r.Outages)
		}
	})
}

func TestChecker_ReportsPrecedingView(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := checker.New(3)
		w.Saw(2, []string{"m1"})
		w.Saw(3, []string{"m1", "m2"})
		testkit.Advance(time.Second)
		w.Saw(4, []string{"m2"})
		if r := w.Report(time.Now()); len(r.Views) != 1 || !slices.Equal(r.Before, []string{"m1", "m2"}) {
			t.Errorf("views = %v after %v, want one after m1 and m2", r.Views, r.Before)
		}
	})
}

func TestChecker_DiscardsOldCells(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := checker.New(3)
		w.Saw(3, []string{"m2", "m1"})
		w.Began(activation("a", "m1", 1))
		for range 40 {
			w.Answered(time.Now(), checker.Answer{Claim: activation("a", "m1", 1)}, true)
			testkit.Advance(time.Minute)
		}
		r := w.Report(time.Time{})
		if n := len(r.Cells); n < 29 || n > 31 {
			t.Errorf("kept %d of 40 cells, want about 30", n)
		}
		if r.Epoch != 3 || !slices.Equal(r.Members, []string{"m1", "m2"}) || !maps.Equal(r.On(), map[string]int{"m1": 1}) || r.Users != 3 {
			t.Errorf("report = epoch %d, members %v, users on %v; want 3, m1 and m2, 1 on m1", r.Epoch, r.Members, r.On())
		}
		if total := r.Total(); total.Recorded != total.Answered {
			t.Errorf("%d of %d replies acknowledge a write, want all", total.Recorded, total.Answered)
		}
	})
}
