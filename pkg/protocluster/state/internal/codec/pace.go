package codec

import "time"

// A Pace decides how often one activation checks its state for changes that should not have happened. A small state is
// checked every time. A large one is checked so that the checks take at most a tenth of the time that passes.
//
// In virtual time, a check takes no time, so every check is due. The zero value is ready to use. A Pace is not safe for
// concurrent use.
type Pace struct {
	next time.Time     // when a check is due again; zero while every check is
	took time.Duration // by the previous check
}

const (
	smallState = 1 << 10               // in bytes of JSON
	quickCheck = 20 * time.Microsecond // marks a state as small if its size is unknown
	restFactor = 9                     // a check is followed by a pause this many times as long
)

// Due reports whether the state should be checked now.
func (p *Pace) Due() bool { return p.next.IsZero() || !time.Now().Before(p.next) }

// Checked records a check that ran from began until now. The argument size is the length of the state's encoding, or
// zero if the check did not encode it.
func (p *Pace) Checked(began time.Time, size int) {
	took := time.Since(began)
	quick := min(took, p.took) <= quickCheck // a single slow check may only have been preempted
	p.next, p.took = time.Time{}, took
	if small := size > 0 && size <= smallState || quick; !small {
		p.next = began.Add(took + restFactor*took)
	}
}
