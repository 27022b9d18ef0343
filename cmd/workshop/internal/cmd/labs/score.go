package labs

import (
	"fmt"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/internal/verdict"
)

// scores reports whether a run with o is the learner's score: their own code, with nothing taken away, in every scenario.
func (o walletOptions) scores() bool {
	return o.code == labproc.Mine && o.Without == "" && len(o.Scenarios) == len(wallet.Scenarios)
}

// saveScore saves a run of the wallet lab for the book, if it is the learner's score. A failure to save is only a warning.
func saveScore(rn *runner.Runner, b *scoreboard, results []wallet.Result) {
	if b.options.scores() {
		rn.WarnUnsaved(writeScore(rn, b, results))
	}
}

func writeScore(rn *runner.Runner, b *scoreboard, results []wallet.Result) error {
	var v verdict.Verdict
	for _, r := range results {
		s := b.scenario(r)
		if err := rn.CopyTrace(s.ID(verdict.WalletLab), r.Trace); err != nil {
			return err
		}
		v.Scenarios = append(v.Scenarios, s)
	}
	passed := len(scenariosWith(labproc.Passed, results))
	v.Passed, v.Awaits = passed == len(results), b.awaited(results)
	v.Summary = fmt.Sprintf("%d of %d scenarios pass", passed, len(results))
	return rn.StoreVerdict(verdict.WalletLab, &v, func() error {
		b.print(results)
		return nil
	})
}

// awaited returns the value of [verdict.Verdict.Awaits]: the unsolved exercises, if they repair every failure in results.
func (b *scoreboard) awaited(results []wallet.Result) []string {
	var unsolved []string
	for _, e := range b.unsolved {
		unsolved = append(unsolved, e.ID)
	}
	isUnexpected := func(f wallet.Finding) bool {
		return !slices.ContainsFunc(f.Tasks, func(t wallet.Task) bool { return slices.Contains(unsolved, t.Exercise) })
	}
	hasUnexpected := func(r wallet.Result) bool { return slices.ContainsFunc(r.Findings, isUnexpected) }
	if len(scenariosWith(labproc.Failed, results)) == 0 || slices.ContainsFunc(results, hasUnexpected) {
		return nil
	}
	return unsolved
}

// scenario describes r for the book.
func (b *scoreboard) scenario(r wallet.Result) verdict.Scenario {
	s := verdict.Scenario{Name: string(r.Scenario), Summary: r.Line().Summary, Details: []string{r.Scenario.Story()}}
	switch r.Outcome() {
	case labproc.Passed:
		s.State = verdict.Passed
	case labproc.Failed:
		s.State = verdict.Failing
		for _, f := range r.Findings {
			s.Details = append(s.Details, f.Detail)
		}
		if rounds := roundsToRepair(r); len(rounds) > 0 {
			s.Details = append(s.Details, "To repair it, see "+b.repairText(rounds)+".")
		}
	default:
		s.Summary += ": " + r.Unjudged
	}
	return s
}
