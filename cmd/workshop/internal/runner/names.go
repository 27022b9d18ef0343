package runner

import (
	"regexp"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

var (
	numberedNeed    = regexp.MustCompile(`needs exercise (\d+\.\d+)`)
	numberedCommand = regexp.MustCompile(`go tool workshop (?:hint|test|replay)(?: .*)? (\d+\.\d+)$`)
)

// nameCommands replaces the numbers of exercises with their names in the commands that r's tests suggest, and with
// their titles where a test needs another exercise. The tests use numbers because they don't load the course.
func nameCommands(c *course.Course, r *suite.Result) {
	for _, t := range r.Tests {
		for i, line := range t.Output {
			if m := numberedNeed.FindStringSubmatch(line); m != nil {
				line = strings.Replace(line, m[0], "needs "+c.TitleOf(m[1]), 1)
				t.Output[i] = line
			}
			if m := numberedCommand.FindStringSubmatch(line); m != nil {
				id := m[1]
				t.Output[i] = line[:len(line)-len(id)] + c.NameOf(id)
			}
		}
	}
}
