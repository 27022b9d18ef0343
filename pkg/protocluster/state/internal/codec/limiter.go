package codec

import "time"

// A CheckLimiter decides how often one activation checks its state for changes that should not have happened. A small state is
// checked every time. A large one is checked so that the checks take at most a tenth of the time that passes.
//
// In virtual time, a check takes no time, so every check is due. The zero value is ready to use. A CheckLimiter is not safe for
// concurrent use.
type CheckLimiter struct {
	nextDue  time.Time     // when a check is due again; zero while every check is
	lastTook time.Duration // by the previous check
}

const (
	smallState  = 1 << 10               // in bytes of JSON
	quickCheck  = 20 * time.Microsecond // marks a state as small if its size is unknown
	pauseFactor = 9                     // a check is followed by a pause this many times as long
)

// Due reports whether the state should be checked now.
func (p *CheckLimiter) Due() bool { return p.nextDue.IsZero() || !time.Now().Before(p.nextDue) }

// Checked records a check that ran from began until now. The argument size is the length of the state's encoding, or
// zero if the check did not encode it.
func (p *CheckLimiter) Checked(began time.Time, size int) {
	took := time.Since(began)
	quick := min(took, p.lastTook) <= quickCheck // a single slow check may only have been preempted
	p.nextDue, p.lastTook = time.Time{}, took
	knownSmall := size > 0 && size <= smallState
	if !knownSmall && !quick {
		p.nextDue = began.Add(took + pauseFactor*took)
	}
}
