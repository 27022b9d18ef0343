package report

import (
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/verdict"
)

// Explanation returns a verdict with the tests of r, and with the failure that [PrintResult] explains.
func Explanation(r *suite.Result) *verdict.Verdict {
	var v verdict.Verdict
	states := map[suite.Outcome]verdict.State{
		suite.Passed: verdict.Passed, suite.Failed: verdict.Failing, suite.Unfinished: verdict.Failing,
	}
	for _, name := range r.Exercise.Tests {
		test := verdict.Test{Name: PhraseOf(name)}
		if t := r.Test(name); t != nil {
			test.State = states[t.Ended]
		}
		v.Tests = append(v.Tests, test)
	}
	if len(r.Unsolved) > 0 {
		return &v
	}
	about := misconception.Evidence(r)
	if d := diagnose.Of(r); d != nil {
		about, v.Crash = d.In, &verdict.Crash{Message: d.Message, Where: d.Where}
	}
	switch {
	case about == nil:
	case about.Story() != nil && about.Report != (verdict.Report{}):
		v.Report, v.Steps = &about.Report, about.ReportSteps
		if x := exploredIn(about.Output, about.TraceFile); x != nil {
			v.Notes, v.Steps = slices.Concat(x.unreported(), x.faults(), x.remarks()), slices.Concat(v.Steps, x.steps())
		}
	case v.Crash != nil:
		v.Crash.Test, v.Steps = PhraseOf(about.Name), about.Steps
	default: // the test failed without a story
		v.Report = &verdict.Report{Claim: PhraseOf(about.Name), Happened: Plain(strings.Join(lastLines(about.Output), "\n"))}
	}
	v.Printed = Plain(strings.Join(printedLines(r, about), "\n"))
	return &v
}

// Summarize describes r in a few words.
func Summarize(r *suite.Result, intact bool) string {
	return SummarizeInRound(r, intact, RoundStatusOf(r))
}

// SummarizeInRound is like [Summarize], for a caller that already has the status of r's round.
func SummarizeInRound(r *suite.Result, intact bool, round RoundStatus) string {
	switch v := diagnose.Of(r); {
	case !intact:
		return "the tests were modified"
	case r.Solved():
		return PassSummary(r)
	case len(r.Unsolved) > 0:
		return "builds on " + r.Unsolved[0].Title
	case v != nil:
		return v.Kind.Title()
	}
	return round.Prefix() + CountSummary(r)
}

// MaxVerdict is the most output, in bytes, that a verdict holds.
const MaxVerdict = 64_000

// Plain removes the escape sequences from report, and as much of its middle as exceeds MaxVerdict.
func Plain(report string) string {
	report = terminal.WithoutControls(report)
	if len(report) > MaxVerdict {
		const gap = "\n…\n"
		const half = (MaxVerdict - len(gap)) / 2
		report = report[:half] + gap + report[len(report)-half:]
	}
	return strings.ToValidUTF8(report, "")
}
