package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/verdict"
)

// A RoundStatus places a failed run among the rounds of its exercise. It is zero if the exercise has no [learner.Standing] in rounds.
type RoundStatus struct {
	Rounds  int // how many the exercise has
	current int // the one that the learner is working on
	failing int // the first that fails; at most current

	Heading string // of the current round in the lesson, or ""
	IsNew   bool   // the round before the failing one has just passed for the first time
	lab     string // what the lab shows after that round, or ""
}

// RoundStatusOf returns the place of r among the rounds of its exercise.
func RoundStatusOf(r *suite.Result) RoundStatus {
	first := r.First()
	if first == nil || r.Partial || course.RoundOf(first.Name) == 0 {
		return RoundStatus{}
	}
	at, _ := learner.StandingIn(r.Exercise) // hint and diff report the error
	if at.Steps == 0 {
		return RoundStatus{}
	}
	s := RoundStatus{Rounds: at.Steps, failing: course.RoundOf(first.Name)}
	if s.current = s.failing; !at.Finished() && !IsUnwritten(r) {
		s.current = max(s.failing, at.Furthest)
	}
	all := r.Exercise.Headings()
	if i := slices.IndexFunc(all, opensRound(s.current)); i >= 0 {
		s.Heading = all[i]
	}
	s.IsNew = r.Advanced
	s.lab = labAfter(r.Exercise, s.failing-1)
	return s
}

// Advances reports whether r gets further than the saved verdicts have.
func Advances(r *suite.Result) bool {
	at, _ := learner.StandingIn(r.Exercise) // hint and diff report the error
	return RoundStatusOf(r).failing > at.Furthest
}

// Whole cluster leads to its lab after each of its last three rounds.
const (
	WholeClusterID  = "4.19"
	WholeClusterLab = "go tool workshop lab whole"
)

// labAfter returns the reason to run the lab between a round of e and the next one, or "".
func labAfter(e *course.Exercise, round int) string {
	if e.ID != WholeClusterID {
		return ""
	}
	return map[int]string{4: "Now see a zombie", 5: "See your lease stop the zombie"}[round]
}

func opensRound(round int) func(heading string) bool {
	return func(heading string) bool { return strings.HasPrefix(heading, fmt.Sprintf("Round %d:", round)) }
}

// Prefix returns the start of a summary, such as "round 4 of 6, ", or "".
func (s RoundStatus) Prefix() string {
	if s.Rounds == 0 {
		return ""
	}
	return fmt.Sprintf("round %d of %d, ", s.current, s.Rounds)
}

// IsBroken reports whether a round before the learner's has stopped passing. The report itself can't lead to
// the learner's round, because the tests don't know how far the learner has come.
func (s RoundStatus) IsBroken() bool { return s.failing < s.current }

// News returns the announcement of the round that has just passed, or nil. No later run repeats it.
func (s RoundStatus) News() *verdict.News {
	switch {
	case !s.IsNew:
		return nil
	case s.lab == "":
		return &verdict.News{Text: fmt.Sprintf("Round %d passes.", s.failing-1)}
	}
	return &verdict.News{Text: fmt.Sprintf("Round %d passes. %s:", s.failing-1, s.lab), Command: WholeClusterLab}
}

// PrintNews prints the news, if there is any. It belongs before the next round's failure.
func (s RoundStatus) PrintNews(term *terminal.Terminal) {
	if s.IsNew {
		term.Printf("%s\n\n", term.Paint(terminal.Green, s.News().String()))
	}
}

// PrintNewsWithoutReport prints any news of r under the title of its exercise, for a command that doesn't explain r's failure.
func PrintNewsWithoutReport(term *terminal.Terminal, r *suite.Result) {
	if news := RoundStatusOf(r).News(); news != nil {
		term.Printf("\n%s\n%s\n", term.Paint(terminal.Bold, r.Exercise.Title+":"), term.Paint(terminal.Green, news.String()))
	}
}

// Notice returns a warning if an earlier round has stopped passing, or "".
func (s RoundStatus) Notice() string {
	if !s.IsBroken() {
		return ""
	}
	return fmt.Sprintf("Round %d passed before. Any changes for round %d are the likely cause.", s.failing, s.current)
}

// PrintNotice prints the notice, if there is one, and the address of the current round in e's lesson.
func (s RoundStatus) PrintNotice(term *terminal.Terminal, e *course.Exercise) {
	if s.IsBroken() {
		term.Printf("\n%s\nReread %s#%s\n", term.Wrap(s.Notice(), ""), e.Page(), course.Anchor(s.Heading))
	}
}
