package explore

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"testing"
	"time"
)

const (
	// nominalRun converts Scenario.Budget to a number of runs.
	nominalRun = 50 * time.Millisecond
	// shortSearch is the number of runs up to which a search is expected to finish on any machine.
	shortSearch = 200
)

// runLimit returns the number of runs that a search of s may take.
func (s Scenario) runLimit() int {
	if s.Runs == 0 && s.Budget > 0 {
		return max(1, int(min(s.Budget/nominalRun, math.MaxInt32)))
	}
	return cmp.Or(s.Runs, math.MaxInt)
}

// timeLimit returns the real time after which a search of s gives up, so that it doesn't make the
// package's tests exceed their timeout, which is left away. Zero means never.
func (s Scenario) timeLimit(left time.Duration) time.Duration {
	if s.MustFinish {
		return 0
	}
	return max(left/3, cmp.Or(s.Budget, time.Minute))
}

// agenda returns the runs of a search in order. A zero injection stands for a random schedule.
//
// A short search tries the simplest faults first. One that may be cut short alternates between the types of
// fault, and tries each type at points that are spread over the whole scenario.
func agenda(singles []injection, random, limit int) []injection {
	all := slices.Concat(singles, make([]injection, random))
	if len(all) <= min(limit, shortSearch) {
		return all
	}
	var types [][]injection
	for _, f := range all {
		i := slices.IndexFunc(types, func(t []injection) bool { return t[0].action == f.action && t[0].lasts == f.lasts })
		if i < 0 {
			i, types = len(types), append(types, nil)
		}
		types[i] = append(types[i], f)
	}
	for i := range types {
		types[i] = bisect(types[i])
	}
	mixed := make([]injection, 0, len(all))
	for round := 0; len(mixed) < len(all); round++ {
		for _, t := range types {
			if round < len(t) {
				mixed = append(mixed, t[round])
			}
		}
	}
	return mixed
}

// bisect returns the middle of faults, then the middles of its halves, and so on.
func bisect(faults []injection) (spread []injection) {
	for parts := [][]injection{faults}; len(parts) > 0; parts = parts[1:] {
		if p := parts[0]; len(p) > 0 {
			spread, parts = append(spread, p[len(p)/2]), append(parts, p[:len(p)/2], p[len(p)/2+1:])
		}
	}
	return spread
}

// warn shows text without failing the test. Without -v, go test prints no log of a skipped test, and if it is
// given a list of packages, it also discards the output of those that pass. Only the terminal is left.
func warn(t *testing.T, text string) {
	t.Helper()
	if testing.Verbose() {
		return
	}
	out, device := os.Stderr, "/dev/tty"
	if runtime.GOOS == "windows" {
		device = "CONOUT$"
	}
	if terminal, err := os.OpenFile(device, os.O_WRONLY, 0); err == nil {
		defer func() { _ = terminal.Close() }() // nothing is buffered
		out = terminal
	}
	_, _ = fmt.Fprintf(out, "--- INCOMPLETE: %s\n%s\n", t.Name(), text) // there is nowhere to report an error
}
