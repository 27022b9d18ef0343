package runner

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/verdict"
)

// saveVerdict saves r for the book. A pass counts only if the tests are intact. A failure to save is only a warning.
func (rn *Runner) saveVerdict(r *suite.Result, intact bool) {
	rn.WarnUnsaved(rn.WriteVerdict(r, intact))
}

// WarnUnsaved warns the learner that saving a verdict has failed, unless err is nil.
func (rn *Runner) WarnUnsaved(err error) {
	if err != nil {
		fmt.Fprintf(rn.term.Stderr, "The book won't show this result: %v\n", err)
	}
}

// WriteVerdict saves r for the book. A pass counts only if the tests are intact. It also sets r.Advanced, which depends on the
// verdict that it replaces.
func (rn *Runner) WriteVerdict(r *suite.Result, intact bool) error {
	r.Advanced = report.Advances(r)
	e, round := r.Exercise, report.RoundStatusOf(r)
	v := report.Explanation(r)
	v.News = round.News()
	v.Passed, v.Summary, v.Notes = r.Solved() && intact, report.SummarizeInRound(r, intact, round), append(v.Notes, rn.notes(r, round)...)
	if warning, _ := modifiedTests(e); warning != "" { // the caller has reported any error
		v.Notes = slices.Insert(v.Notes, 0, warning)
	}
	if s, err := rn.tracker.LoadState(e); err == nil && intact && !v.Passed {
		v.Untouched = s == learner.Untouched && (e.HasCode() || r.Count() == 0)
	}
	var trace string
	if t := report.TracedTest(r); t != nil && t.Ended != suite.Passed && !report.IsUnwritten(r) {
		trace = t.TraceFile
	}
	if at, _ := learner.StandingIn(e); at.Steps > 0 && !v.Untouched { // hint and diff report the error
		v.BestStages = max(at.Furthest-1, learner.PassedRounds(v))
	}
	if round.IsBroken() && v.Report != nil {
		report := *v.Report
		report.Section, v.Report = course.Anchor(round.Heading), &report
	}
	if v.Passed {
		v.RealRun = e.RealRunAnchor()
	}
	if r.Lab != nil {
		if err := rn.explainStages(v, r); err != nil {
			return err
		}
		if !r.Solved() {
			trace = r.Lab.Featured().Trace
		}
	}
	if err := rn.CopyTrace(e.ID, trace); err != nil { // first, because a new verdict makes the book load it
		return err
	}
	return rn.StoreVerdict(e.ID, v, func() error { return rn.printReportInRound(r, round) })
}

// notes returns what the learner should know about r besides its first failure.
func (rn *Runner) notes(r *suite.Result, round report.RoundStatus) (notes []string) {
	if round.IsNew {
		notes = append(notes, round.News().String())
	}
	for _, e := range r.Unsolved {
		notes = append(notes, "This exercise runs your code from "+e.Title+", which has not passed its own tests.")
	}
	for _, cause := range r.Causes {
		notes = append(notes, "In your code: "+cause)
	}
	if m, _ := misconception.Match(r); m != nil && len(r.Unsolved) == 0 && diagnose.Of(r) == nil { // printing the report returns the error
		notes = append(notes, "Ask yourself: "+strings.ReplaceAll(m.Question, "`", ""))
	}
	if notice := round.Notice(); notice != "" {
		notes = append(notes, notice)
	}
	if notice := report.LuckNotice(r); notice != "" {
		notes = append(notes, notice)
	}
	if notice := rn.ChangeNotice(r.Exercise, ""); notice != "" && learner.HasFailure(r) {
		notes = append(notes, terminal.SingleSpaced(notice))
	}
	if len(r.StandIns) > 0 {
		parts := terminal.Series(course.Titles(r.StandIns), "and")
		notes = append(notes, "The reference solution stands in for "+parts+" until yours passes.")
	}
	if r.Solved() && r.Exercise.HasUntrackedLab() {
		notes = append(notes, "The tests are only the start of "+r.Exercise.Title+". Run the lab as the lesson describes.")
	}
	if r.Solved() && r.RaceSkipReason != "" {
		notes = append(notes, "Not checked for data races: "+r.RaceSkipReason)
	}
	return notes
}

// StoreVerdict completes v with the time and with what write prints, and writes it.
func (rn *Runner) StoreVerdict(id string, v *verdict.Verdict, write func() error) error {
	output, err := rn.term.Capture(write)
	if err != nil {
		return err
	}
	v.Time, v.Output = time.Now().UTC(), report.Plain(output)
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return atomicfile.Write(rn.savedFile(verdict.File(id)), text)
}

// RemoveVerdict removes e's verdict and its trace. A failure is only a warning.
func (rn *Runner) RemoveVerdict(e *course.Exercise) {
	err := errors.Join(removeIfPresent(rn.savedFile(verdict.File(e.ID))), removeIfPresent(rn.savedFile(verdict.TraceFile(e.ID))))
	if err != nil {
		fmt.Fprintf(rn.term.Stderr, "The book may still show an earlier result: %v\n", err)
	}
}

// savedFile returns the path of a file that package verdict names.
func (rn *Runner) savedFile(name string) string {
	return filepath.Join(rn.course.Root, progress.Dir, name)
}

// CopyTrace saves the trace in the file from under id. If there is no such file, it removes the trace that was saved before.
func (rn *Runner) CopyTrace(id, from string) error {
	file := rn.savedFile(verdict.TraceFile(id))
	if page, err := os.ReadFile(from); err == nil {
		return atomicfile.Write(file, page)
	}
	return removeIfPresent(file)
}

func removeIfPresent(file string) error {
	if err := os.Remove(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
