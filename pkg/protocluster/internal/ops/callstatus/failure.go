package callstatus

import (
	"strings"
	"time"
)

// A Failure is the record of a posted message that has failed and will be retried.
//
// It is stored as the text of the message's error, so that it needs nothing new from a store:
//
//	provider is down [failing since 2026-01-02T15:04:05Z until 2026-01-06T15:04:05Z]
type Failure struct {
	Cause string
	Since time.Time // of the first failure; zero if it is unknown
	Until time.Time // when its retry policy ends; zero if it has none
}

const sincePrefix, untilPrefix = " [failing since ", " until "

// String returns the stored form of f.
func (f Failure) String() string {
	cause := strings.ReplaceAll(f.Cause, sincePrefix, " [failing from ") // it may hold a caller's text
	if f.Since.IsZero() {
		return cause
	}
	times := f.Since.UTC().Format(time.RFC3339Nano)
	if !f.Until.IsZero() {
		times += untilPrefix + f.Until.UTC().Format(time.RFC3339Nano)
	}
	return cause + sincePrefix + times + "]"
}

// ParseFailure is the inverse of [Failure.String]. Any other text is a cause without times.
func ParseFailure(text string) Failure {
	cause, times, hasTimes := strings.CutLast(text, sincePrefix)
	if !hasTimes {
		return Failure{Cause: text}
	}
	first, last, _ := strings.Cut(strings.TrimSuffix(times, "]"), untilPrefix)
	f := Failure{Cause: cause}
	f.Since, _ = time.Parse(time.RFC3339Nano, first) // the comparison below detects an error
	f.Until, _ = time.Parse(time.RFC3339Nano, last)
	if f.String() != text {
		return Failure{Cause: text}
	}
	return f
}
