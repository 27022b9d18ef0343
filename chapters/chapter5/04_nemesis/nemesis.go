// Package nemesis is the exercise Nemesis: finding bugs with randomized fault injection and
// shrinking.
package nemesis

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/protocluster/workshop/chapters/todo"
)

// Fault is a temporary failure of one cluster member.
type Fault struct {
	At     time.Duration // start time, relative to the start of the run
	For    time.Duration // duration
	What   string        // "pause" suspends the member; "cut" disconnects it
	Member int           // 1 to 3
}

// Schedule is a list of faults, in any order.
type Schedule []Fault

// String formats s as one line that [Parse] accepts.
func (s Schedule) String() string {
	var faults []string
	for _, f := range s {
		faults = append(faults, fmt.Sprintf("%v %s m%d for %v", f.At, f.What, f.Member, f.For))
	}
	return strings.Join(faults, "; ")
}

// Parse parses a schedule in the format of [Schedule.String].
func Parse(line string) (Schedule, error) {
	var s Schedule
	for text := range strings.SplitSeq(line, ";") {
		var f Fault
		var at, lasts string
		if _, err := fmt.Sscanf(strings.TrimSpace(text), "%s %s m%d for %s", &at, &f.What, &f.Member, &lasts); err != nil {
			return nil, fmt.Errorf("nemesis: invalid fault %q, want a form like \"1.5s pause m2 for 2s\": %w", text, err)
		}
		var atErr, forErr error
		f.At, atErr = time.ParseDuration(at)
		f.For, forErr = time.ParseDuration(lasts)
		if err := errors.Join(atErr, forErr); err != nil {
			return nil, fmt.Errorf("nemesis: %q: %w", text, err)
		}
		s = append(s, f)
	}
	return s, nil
}

// Random returns a schedule of n random faults.
func Random(r *rand.Rand, n int) Schedule {
	const tick = 100 * time.Millisecond
	s := make(Schedule, n)
	for i := range s {
		s[i] = Fault{At: time.Duration(r.IntN(60)) * tick, For: time.Duration(1+r.IntN(40)) * tick, What: "pause", Member: 1 + r.IntN(3)}
		if r.IntN(2) == 0 {
			s[i].What = "cut"
		}
	}
	return s
}

// World runs a cluster under the faults in s. It returns an error that describes the
// violated invariant, or nil. A World is deterministic, does not modify s, and is safe
// for concurrent use.
type World func(s Schedule) error

// Limits for [Break].
const (
	Tries  = 1000 // schedules to try before giving up
	Faults = 8    // faults in each random schedule
	Most   = 3    // maximum faults in the result
)

// ErrHolds is returned by [Break] if it finds no schedule that breaks the world.
var ErrHolds = errors.New("nemesis: no failing schedule found")

// Break returns a schedule of at most three faults that breaks world. The schedule is
// minimal: without any one of its faults, world succeeds. If Break finds no such schedule
// in a thousand attempts, it returns [ErrHolds]. The same seed always gives the same
// result.
func Break(world World, seed uint64) (Schedule, error) {
	return nil, todo.Error("5.4")
}
