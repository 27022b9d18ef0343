package display

import (
	"fmt"
	"time"
)

// Span formats a number of seconds, such as "2 min 5 s".
func Span(seconds float64) string {
	const minute, hour, day = 60, 60 * 60, 24 * 60 * 60
	switch n := int(seconds); {
	case n < 10:
		return fmt.Sprintf("%.1f s", max(seconds, 0))
	case n < minute:
		return fmt.Sprintf("%d s", n)
	case n < hour:
		return fmt.Sprintf("%d min %d s", n/minute, n%minute)
	case n < day:
		return fmt.Sprintf("%d h %d min", n/hour, n%hour/minute)
	default:
		return fmt.Sprintf("%d d %d h", n/day, n%day/hour)
	}
}

// Elapsed formats a number of seconds that may be far below one.
func Elapsed(seconds float64) string {
	switch {
	case seconds >= 1:
		return Span(seconds)
	case seconds >= 0.01:
		return fmt.Sprintf("%.0f ms", seconds*1000)
	}
	return Took(seconds * 1000)
}

// Relative formats t as seen from now, such as "in 5 s" or "2 min 5 s ago".
func Relative(t, now time.Time) string {
	if t.After(now) {
		return "in " + Span(t.Sub(now).Seconds())
	}
	return Span(now.Sub(t).Seconds()) + " ago"
}

// Took formats a duration given in milliseconds.
func Took(ms float64) string {
	if ms < 1 {
		return fmt.Sprintf("%.0f µs", ms*1000)
	}
	return fmt.Sprintf("%.1f ms", ms)
}

// Roughly formats d in whole seconds, or in tenths below ten seconds.
func Roughly(d time.Duration) string {
	if d < 10*time.Second {
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	return Span(d.Truncate(time.Second).Seconds())
}

// Milliseconds returns d in milliseconds, including the fraction.
func Milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
