package report

import (
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/verdict"
)

// Stored converts v for the book, except for its time and output. If isStub is set, the learner's code is still the stub.
// Stored also returns the file that has each trace to save with it, by the ID for [verdict.TraceFile], or "" for one to remove.
func (v *Verdict) Stored(isStub bool) (s *verdict.Verdict, traces map[string]string) {
	e := v.Exercise
	s = &verdict.Verdict{Passed: v.Counts(), Summary: v.Summary(), News: v.News(), Tests: v.storedTests()}
	s.Untouched = isStub && v.Modified == "" && !s.Passed && (e.HasCode() || v.Count() == 0)
	if s.Passed {
		s.RealRun = e.RealRunAnchor()
	}
	if v.Standing.Steps > 0 && !s.Untouched {
		s.BestStages = max(v.Standing.Furthest-1, learner.PassedRounds(s))
	}

	if v.Modified != "" {
		s.Notes = []string{v.Modified}
	}
	if v.Kind != BuildsOnUnsolved {
		v.storeFailure(s)
	}
	s.Notes = append(s.Notes, v.notes()...)

	traces = map[string]string{e.ID: ""}
	if v.HasFailureTrace() {
		traces[e.ID] = v.Traced.TraceFile
	}
	if v.Lab != nil {
		storeStages(s, traces, v.Result)
	}
	return s, traces
}

func (v *Verdict) storedTests() (tests []verdict.Test) {
	states := map[suite.Outcome]verdict.State{
		suite.Passed: verdict.Passed, suite.Failed: verdict.Failing, suite.Unfinished: verdict.Failing,
	}
	for _, name := range v.Exercise.Tests {
		test := verdict.Test{Name: PhraseOf(name)}
		if t := v.Test(name); t != nil {
			test.State = states[t.Ended]
		}
		tests = append(tests, test)
	}
	return tests
}

// storeFailure adds the failure or the crash that the terminal explains to s, and what the code printed.
func (v *Verdict) storeFailure(s *verdict.Verdict) {
	about := v.Failure
	if v.Crash != nil {
		about, s.Crash = v.Crash.In, &verdict.Crash{Message: v.Crash.Message, Where: v.Crash.Where}
	}
	switch {
	case about == nil:
	case about.Story() != nil:
		s.Report, s.Steps = new(about.Report), about.ReportSteps
		if x := exploredIn(about.Log(), about.TraceFile); x != nil {
			s.Notes, s.Steps = append(s.Notes, x.notes()...), slices.Concat(s.Steps, x.steps())
		}
	case v.Crash != nil:
		s.Crash.Test, s.Steps = PhraseOf(about.Name), about.Steps
	default: // the test failed without a story
		s.Report = &verdict.Report{Claim: PhraseOf(about.Name), Happened: Plain(strings.Join(lastLines(about.Output), "\n"))}
	}
	if s.Report != nil && v.round.setback() != "" {
		s.Report.Section = v.round.anchor
	}
	s.Printed = Plain(strings.Join(lastLines(printedLines(v.Result, about)), "\n"))
}

// notes returns what the learner should know about v besides its first failure.
func (v *Verdict) notes() (notes []string) {
	if news := v.News(); news != nil {
		notes = append(notes, news.String())
	}
	for _, e := range v.Unsolved {
		notes = append(notes, "This exercise runs your code from "+e.Title+", which has not passed its own tests.")
	}
	for _, cause := range v.Causes {
		notes = append(notes, "In your code: "+cause)
	}
	if v.Misconception != nil && v.Kind != BuildsOnUnsolved && v.Kind != Crashed {
		notes = append(notes, "Ask yourself: "+strings.ReplaceAll(v.Misconception.Question, "`", ""))
	}
	if notice := v.round.setback(); notice != "" {
		notes = append(notes, notice)
	}
	if v.Earlier != nil {
		notes = append(notes, v.luckNotice())
	}
	if len(v.Changes) > 0 {
		notes = append(notes, terminal.SingleSpaced(ChangeNotice(&terminal.Terminal{}, v.Exercise, v.Changes, "")))
	}
	if len(v.StandIns) > 0 {
		notes = append(notes, standInNotice(v.Result))
	}
	if v.Kind == Passed && v.Exercise.HasUntrackedLab() {
		notes = append(notes, "The tests are only the start of "+v.Exercise.Title+". Run the lab as the lesson describes.")
	}
	if v.IsEarly {
		notes = append(notes, "This pass has yet to be checked for data races.")
	}
	if v.Kind == Passed && v.RaceSkipReason != "" {
		notes = append(notes, "Not checked for data races: "+v.RaceSkipReason)
	}
	return notes
}

// maxStored is the most output, in bytes, that a verdict holds.
const maxStored = 64_000

// Plain removes the escape sequences from report, and as much of its middle as exceeds maxStored.
func Plain(report string) string {
	report = terminal.WithoutControls(report)
	if len(report) > maxStored {
		const gap = "\n…\n"
		const half = (maxStored - len(gap)) / 2
		report = report[:half] + gap + report[len(report)-half:]
	}
	return strings.ToValidUTF8(report, "")
}
