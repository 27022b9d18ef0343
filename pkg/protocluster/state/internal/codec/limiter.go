package codec

import (
	"sync"
	"time"
)

// A CheckLimiter decides how often one activation checks its state for changes that should not have happened. A small state is
// checked every time. Large ones are checked so that all checks with one [CheckBudget] take at most a tenth of the time that passes.
//
// In virtual time, a check takes no time, so every check is due. The zero value is ready to use. A CheckLimiter is not safe for
// concurrent use.
type CheckLimiter struct {
	nextDue  time.Time     // when a check is due again; zero while every check is
	lastTook time.Duration // by the previous check
}

// SmallState is the size, in bytes of JSON, up to which work on a whole state is cheap enough for every message.
const SmallState = 1 << 10

const (
	quickCheck  = 20 * time.Microsecond // marks a state as small if its size is unknown
	pauseFactor = 9                     // a check is followed by a pause this many times as long
)

// Due reports whether the state should be checked now.
func (p *CheckLimiter) Due() bool { return p.nextDue.IsZero() || !time.Now().Before(p.nextDue) }

// Checked records a check that ran from began until now. The argument size is the length of the state's encoding, or
// zero if that is unknown.
func (p *CheckLimiter) Checked(began time.Time, size int, budget *CheckBudget) {
	took := time.Since(began)
	quick := min(took, p.lastTook) <= quickCheck // a single slow check may only have been preempted
	p.nextDue = time.Time{}
	p.lastTook = took
	knownSmall := size > 0 && size <= SmallState
	if !knownSmall && !quick {
		p.nextDue = budget.spend(began, took)
	}
}

// A CheckBudget makes several activations take turns with their checks. The zero value is ready to use, and it is safe for concurrent use.
type CheckBudget struct {
	mu        sync.Mutex
	paidUntil time.Time // when the pauses for all checks so far end
}

// spend adds the pause for a check after those of the earlier checks, and returns when it ends.
func (b *CheckBudget) spend(began time.Time, took time.Duration) time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.paidUntil.Before(began) {
		b.paidUntil = began
	}
	b.paidUntil = b.paidUntil.Add(took + pauseFactor*took)
	return b.paidUntil
}
