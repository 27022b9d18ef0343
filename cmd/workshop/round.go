package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// A roundStatus places a failed run among the rounds of its exercise. It is zero if the exercise has no [standing] in rounds.
type roundStatus struct {
	rounds  int
	current int // the one that the learner is working on
	failing int // the first that fails; at most current

	heading   string // of the current round in the lesson, or ""
	interlude string // the heading of a section between that round and the one before, or ""
}

func roundStatusOf(r *suite.Result) roundStatus {
	first := r.First()
	if first == nil || r.Partial || course.RoundOf(first.Name) == 0 {
		return roundStatus{}
	}
	at, _ := standingIn(r.Exercise) // hint and diff report the error
	if at.steps == 0 {
		return roundStatus{}
	}
	s := roundStatus{rounds: at.steps, failing: course.RoundOf(first.Name)}
	if s.current = s.failing; !at.finished() && !isUnwritten(r) {
		s.current = max(s.failing, at.furthest)
	}
	all := headings(r.Exercise)
	if i := slices.IndexFunc(all, opensRound(s.current)); i >= 0 {
		s.heading = all[i]
		if before := slices.IndexFunc(all, opensRound(s.current-1)); before >= 0 && before+1 < i {
			s.interlude = all[before+1]
		}
	}
	return s
}

func opensRound(round int) func(heading string) bool {
	return func(heading string) bool { return strings.HasPrefix(heading, fmt.Sprintf("Round %d:", round)) }
}

// prefix returns the start of a summary, such as "round 4 of 6, ", or "".
func (s roundStatus) prefix() string {
	if s.rounds == 0 {
		return ""
	}
	return fmt.Sprintf("round %d of %d, ", s.current, s.rounds)
}

// isBroken reports whether a round before the learner's has stopped passing. The report itself can't lead to
// the learner's round, because the tests don't know how far the learner has come.
func (s roundStatus) isBroken() bool { return s.failing < s.current }

// notice returns what the learner should know about the rounds besides the failure, or "".
func (s roundStatus) notice() string {
	switch {
	case s.isBroken():
		return fmt.Sprintf("Round %d passed before. Any changes for round %d are the likely cause.", s.failing, s.current)
	case s.interlude != "":
		return fmt.Sprintf("Before round %d, follow the lesson's section %q.", s.current, s.interlude)
	}
	return ""
}

// printNotice is like notice, but gives the section's address in e's lesson.
func (s roundStatus) printNotice(term *terminal, e *course.Exercise) {
	switch {
	case s.isBroken():
		term.printf("\n%s\nReread %s#%s\n", term.wrap(s.notice(), ""), e.Page(), course.Anchor(s.heading))
	case s.interlude != "":
		term.printf("\nBefore round %d, follow %s#%s\n", s.current, e.Page(), course.Anchor(s.interlude))
	}
}

// realRunAnchor returns the anchor of the section in which the learner runs their solution to e outside the tests, or "".
func realRunAnchor(e *course.Exercise) string {
	const heading = "Run it for real"
	if !slices.Contains(headings(e), heading) {
		return ""
	}
	return course.Anchor(heading)
}

var headingLine = regexp.MustCompile(`(?m)^##+ (.*\S)`)

// headings returns the headings of the sections in e's lesson.
func headings(e *course.Exercise) (all []string) {
	text, _ := os.ReadFile(e.Path(e.Page())) // a missing lesson has no headings
	for _, m := range headingLine.FindAllStringSubmatch(string(text), -1) {
		all = append(all, m[1])
	}
	return all
}
