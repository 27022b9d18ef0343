package report

import (
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/verdict"
)

// A roundStatus places a failed run among the rounds of its exercise. It is zero if the exercise has no [learner.Standing] in rounds.
type roundStatus struct {
	rounds  int    // how many the exercise has
	current int    // the one that the learner is working on
	failing int    // the first that fails; at most current
	anchor  string // of the current round's heading in the lesson, or ""
}

func roundStatusOf(v *Verdict) roundStatus {
	first, at := v.First(), v.Standing
	if first == nil || v.Partial || at.Steps == 0 || course.RoundOf(first.Name) == 0 {
		return roundStatus{}
	}
	s := roundStatus{rounds: at.Steps, failing: course.RoundOf(first.Name)}
	s.current = s.failing
	if !at.Finished() && !v.stoppedAtStub {
		s.current = max(s.failing, at.Furthest)
	}
	for _, heading := range v.Exercise.Headings() {
		if strings.HasPrefix(heading, fmt.Sprintf("Round %d:", s.current)) {
			s.anchor = course.Anchor(heading)
			break
		}
	}
	return s
}

// prefix returns the start of a summary, such as "round 4 of 6, ", or "".
func (s roundStatus) prefix() string {
	if s.rounds == 0 {
		return ""
	}
	return fmt.Sprintf("round %d of %d, ", s.current, s.rounds)
}

// setback returns a warning if a round before the learner's has stopped passing, or "". The test's report can't lead to
// the learner's round, because the tests don't know how far the learner has come.
func (s roundStatus) setback() string {
	if s.failing == s.current {
		return ""
	}
	return fmt.Sprintf("Round %d passed before. Any changes for round %d are the likely cause.", s.failing, s.current)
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

// News returns the announcement of a round that has just passed for the first time, or nil.
func (v *Verdict) News() *verdict.News {
	if !v.IsSaved || v.round.failing <= v.Standing.Furthest {
		return nil
	}
	passed := v.round.failing - 1
	if lab := labAfter(v.Exercise, passed); lab != "" {
		return &verdict.News{Text: fmt.Sprintf("Round %d passes. %s:", passed, lab), Command: WholeClusterLab}
	}
	return &verdict.News{Text: fmt.Sprintf("Round %d passes.", passed)}
}

// PrintNews prints the news, if there is any. It belongs before the next round's failure.
func (v *Verdict) PrintNews(term *terminal.Terminal) {
	p := &page{term: term}
	v.addNews(p)
	p.print()
}

func (v *Verdict) addNews(p *page) {
	if news := v.News(); news != nil {
		p.printf("%s\n\n", p.term.Paint(terminal.Green, news.String()))
	}
}

// RepeatRound prints the round and the score again, if v has a round, because its report may be longer than the screen.
func (v *Verdict) RepeatRound(term *terminal.Terminal) {
	if v.round.rounds > 0 && !v.stoppedAtStub {
		term.Printf("\n%s\n", v.scoreLine(term))
	}
}
