package diagnose

import (
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// access matches the header of one side of a race detector's report.
var access = regexp.MustCompile(`(?i)^(?:previous )?(?:atomic )?(read|write) at 0x`)

const raceWarning = "WARNING: DATA RACE"

// raceSides describes the two accesses of the first data race in lines. Each is the innermost frame
// in the learner's code or, failing that, in the tests.
func raceSides(e *course.Exercise, lines []string) []string {
	var sides []string
	for i, line := range lines {
		m := access.FindStringSubmatch(strings.TrimSpace(line))
		if m == nil || len(sides) == 2 {
			continue
		}
		trace := lines[i+1:]
		if end := slices.IndexFunc(trace, endsTrace); end >= 0 {
			trace = trace[:end]
		}
		place := "code outside this exercise"
		if own := frames(e, trace); len(own) > 0 {
			place = own[0].place
		} else if i := slices.IndexFunc(trace, func(line string) bool { return strings.Contains(line, "_test.go:") }); i >= 0 {
			place = file.FindString(trace[i]) + ", in the test"
		}
		sides = append(sides, strings.ToLower(m[1])+" at "+place)
	}
	return sides
}

func endsTrace(line string) bool {
	line = strings.TrimSpace(line)
	return line == "" || access.MatchString(line) || strings.HasPrefix(line, "Goroutine ")
}
