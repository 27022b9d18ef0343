package suite

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

// maxAttempts limits the runs of an exercise in which the race detector keeps crashing.
const maxAttempts = 3

var (
	errDetector = errors.New("the race detector crashed because of a bug in Go (go.dev/issue/78156), not in your code; " +
		"run the tests again")
	detectorCrash = regexp.MustCompile(`ThreadSanitizer: CHECK failed|(?ms)^SIGSEGV: .*^goroutine 0 [^\n]*\[idle`)
)

// detectorCrashed reports whether the race detector crashed before it found a data race.
// That occasionally happens in a synctest bubble.
func (r *Result) detectorCrashed() bool {
	lines := slices.Clone(r.Output)
	for _, t := range r.Tests {
		lines = append(lines, t.Output...)
	}
	text := strings.Join(lines, "\n")
	return r.Ended != Passed && detectorCrash.MatchString(text) && !strings.Contains(text, "WARNING: DATA RACE")
}
