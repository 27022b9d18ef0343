package membership

import "time"

// alarm is a timer that keeps counting while the machine is suspended, which Go's timers
// do not, so it fires as soon as the machine resumes. Without an alarm, a Membership must
// poll for suspension, which accounts for a quarter of an idle node's CPU time.
type alarm interface {
	// set schedules the alarm to fire once after d, replacing any earlier setting. It
	// reports whether it succeeded.
	set(d time.Duration) bool
	// wait blocks until the alarm fires. It returns false if the alarm was closed.
	wait() bool
	close()
}
