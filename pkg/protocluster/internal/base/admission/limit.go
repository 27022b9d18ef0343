package admission

import "time"

// A limit falls when minMissed requests in a period, and one in missedShare, have missed their deadlines. It
// then rises again, and ends after a period without a rejection.
//
// At first it falls by a quarter, which is undone within a few seconds, because the cause may have been a
// burst or a pause. If requests miss their deadlines again within relapse, the overload is sustained, and it
// falls to the floor.
const (
	period      = time.Second
	minMissed   = 4
	missedShare = 20
	relapse     = 10 * time.Second

	// A limit falls by a second in falling seconds, so that the queue keeps accepting most of what it can serve.
	falling = 4
	// rising is the time in which it grows e-fold.
	rising = 12 * time.Second
)

// A limit is the longest wait that an overloaded queue accepts.
type limit struct {
	wait     time.Duration // zero if there is no limit
	target   time.Duration // what it is falling to; zero if it is rising
	changed  time.Time
	rejected time.Time // when it last fell or rejected a request
	settles  time.Time // when the entries from before it last fell have left

	counted        time.Time // start of the current period
	judged, missed int
	admitted       time.Duration // the longest wait that was accepted recently
	admittedAt     time.Time
}

// active reports whether there is a limit.
func (l *limit) active(now time.Time) bool {
	inFall := l.target > 0 && now.Sub(l.changed) <= period
	return l.wait > 0 && (inFall || now.Sub(l.rejected) <= period || now.Before(l.settles))
}

// rejects reports whether to reject a request that would wait for the given time.
func (l *limit) rejects(now time.Time, wait time.Duration) bool {
	if !l.active(now) {
		return false
	}
	if passed := now.Sub(l.changed); l.target == 0 {
		l.wait += time.Duration(float64(l.wait) * float64(passed) / float64(rising))
	} else if l.wait = max(l.wait-passed/falling, l.target); l.wait == l.target {
		l.target = 0
	}
	if l.changed = now; wait > l.wait {
		l.rejected = now
	}
	return wait > l.wait
}

// miss records that a request has missed its deadline while entries wait for the given time.
func (l *limit) miss(now time.Time, wait, floor, timeout time.Duration) {
	l.count(now)
	if l.missed++; l.missed < minMissed || l.missed*missedShare < l.judged || now.Before(l.settles) {
		return
	}
	wait = min(max(wait, l.admitted), timeout)
	settles, floor := now.Add(wait), min(floor, wait/2) // the latency in it may be that of a large batch
	if l.active(now) {
		wait = min(wait, l.wait)
	}
	if l.wait, l.target = max(wait*7/8, floor), max(wait*3/4, floor); now.Sub(l.rejected) < relapse {
		l.wait, l.target = max(min(l.wait, timeout/3), floor), floor
	}
	l.changed, l.rejected, l.settles, l.judged, l.missed = now, now, settles, 0, 0
}

// admit records that a request was admitted with the given wait.
func (l *limit) admit(now time.Time, wait time.Duration) {
	if l.count(now); wait >= l.admitted || now.Sub(l.admittedAt) > l.admitted+period {
		l.admitted, l.admittedAt = wait, now
	}
}

// count counts a request that was admitted or has missed its deadline.
func (l *limit) count(now time.Time) {
	if now.Sub(l.counted) >= period {
		l.counted, l.judged, l.missed = now, 0, 0
	}
	l.judged++
}
