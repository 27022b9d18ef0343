// Package nemesis is the exercise Nemesis.
package nemesis

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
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

// World runs a cluster under the faults in s and returns an error if it breaks. It is
// deterministic and does not modify s.
type World func(s Schedule) error

const (
	Tries  = 1000 // schedules to try before giving up
	Faults = 8    // faults in each random schedule
	Most   = 3    // maximum faults in the result
)

// ErrHolds is returned by [Break] if it finds no schedule that breaks the world.
var ErrHolds = errors.New("nemesis: no failing schedule found")

// Break finds a schedule that breaks world.
func Break(world World, seed uint64) (Schedule, error) {
	r := rand.New(rand.NewPCG(seed, 7))
	for n := range 1000 {
		s := Random(r, 1+n/150) // start with short schedules
		if world(s) == nil {
			continue
		}
		for again := true; again; {
			again = false
			for i := range s {
				if rest := slices.Delete(slices.Clone(s), i, i+1); world(rest) != nil {
					s, again = rest, true
					break
				}
			}
		}
		if len(s) > 3 {
			continue
		}
		return s, nil
	}
	return nil, ErrHolds
}
