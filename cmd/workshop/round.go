package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// A roundStatus places a failed run among the rounds of its exercise. It is zero if the exercise has no [standing] in rounds.
type roundStatus struct {
	rounds  int
	current int // the one that the learner is working on
	failing int // the first that fails; at most current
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
	return s
}

// roundPrefix returns the start of r's summary, such as "round 4 of 6, ", or "".
func roundPrefix(r *suite.Result) string {
	if s := roundStatusOf(r); s.rounds > 0 {
		return fmt.Sprintf("round %d of %d, ", s.current, s.rounds)
	}
	return ""
}

// brokenRound reports that a round before the learner's has stopped passing, and returns the anchor of the learner's
// round. The report itself can't lead there, because the tests don't know how far the learner has come.
func brokenRound(r *suite.Result) (notice, anchor string) {
	s := roundStatusOf(r)
	if s.failing == s.current {
		return "", ""
	}
	return fmt.Sprintf("Round %d passed before, so your changes for round %d have probably broken it.", s.failing, s.current),
		headingAnchor(r.Exercise, fmt.Sprintf("Round %d:", s.current))
}

// realRunAnchor returns the anchor of the section in which the learner runs their solution to e outside the tests, or "".
func realRunAnchor(e *course.Exercise) string { return headingAnchor(e, "Run it for real") }

// headingAnchor returns the anchor of the first heading in e's lesson that starts with prefix, or "". It supports only
// headings whose punctuation is a colon.
func headingAnchor(e *course.Exercise, prefix string) string {
	text, _ := os.ReadFile(e.Path(e.Page())) // a missing lesson has no headings
	m := regexp.MustCompile(`(?m)^#+ (` + regexp.QuoteMeta(prefix) + `[\w ]*)`).FindSubmatch(text)
	if m == nil {
		return ""
	}
	return strings.NewReplacer(":", "", " ", "-").Replace(strings.ToLower(string(m[1])))
}
