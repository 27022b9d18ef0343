package hang

import (
	"fmt"
	"slices"
	"strings"
)

// Finding describes where the learner's goroutines are stuck.
type Finding struct {
	Cause    Cause
	Evidence string // a few sentences; empty if no goroutine is in the learner's code

	urgent  bool // the current test can never end
	channel bool // the holder of the mutex is blocked on a channel
	calling bool // another goroutine is waiting for a call to the test's code, and may hold the mutex
}

// Cause is the reason why the learner's code is waiting for a mutex.
type Cause int

// The causes of a wait for a mutex.
const (
	NoMutex   Cause = iota // the learner's code is not waiting for one
	Contended              // another call is running, so the wait may end
	Held                   // a call that is blocked may hold the mutex
	Relocked               // the goroutine holds the mutex itself, and no callback is involved
	Abandoned              // no call in progress holds the mutex
)

// maxCalls is the number of calls that evidence describes.
const maxCalls = 3

// Examine looks for the learner's code in the goroutines of a [Snapshot] for which keep returns true.
func Examine(snapshot string, keep func(goroutine string) bool) Finding {
	var waiters, others []call
	for g := range strings.SplitSeq(snapshot, "\n\n") {
		switch c, ok := parseCall(g); {
		case !ok || !keep(g):
		case c.locking():
			waiters = append(waiters, c)
		default:
			others = append(others, c)
		}
	}
	switch {
	case len(waiters) == 0:
		return Finding{Cause: NoMutex, Evidence: describe(others)}
	case slices.ContainsFunc(others, call.running):
		return Finding{Cause: Contended, Evidence: describe(waiters, others)}
	}
	slices.SortFunc(waiters, byText)
	slices.SortFunc(others, byText)
	cause, why, holder := findHolder(waiters, others)
	urgent := slices.ContainsFunc(waiters, func(c call) bool { return c.bubbled || c.test && cause != Held })
	if holder.onChannel() { // the waiters are only a consequence
		root := fmt.Sprintf("%s, and %s. It holds a mutex meanwhile.", strings.TrimSuffix(holder.String(), "."), holder.unmatched())
		return Finding{Cause: cause, Evidence: root + " " + describe(waiters), urgent: urgent, channel: true}
	}
	calling := slices.ContainsFunc(others, func(c call) bool { return c.callback })
	return Finding{Cause: cause, Evidence: describe(waiters) + " " + why, urgent: urgent, calling: calling}
}

// findHolder explains why waiters can't lock their mutex. It also returns the call that holds one, if that is known.
func findHolder(waiters, others []call) (cause Cause, why string, holder call) {
	first := waiters[0].frames[0]
	file := readSource(first)
	known := file != nil && file.locks(first.line)
	for _, c := range slices.Concat(others, waiters) {
		for i, f := range c.frames {
			switch s := readSource(f); {
			case i == 0 && !c.callback && c.in("sync.Cond."): // Wait unlocks
			case !known || s == nil:
				if i > 0 || !c.locking() {
					return Held, fmt.Sprintf("Either a call in progress holds it, such as %s at %s, or an earlier call didn't unlock it.",
						f.function, f.place()), call{}
				}
			case len(s.held(f.line)) == 0:
			case !c.locking() || c.foreign:
				return Held, fmt.Sprintf("%s holds a mutex while it is blocked at %s.", f.function, f.place()), c
			default:
				return Relocked, fmt.Sprintf("%s already holds a mutex when it reaches %s.", f.function, f.place()), c
			}
		}
	}
	if !known {
		return Abandoned, "No other call is in progress, so that function has locked it twice, " +
			"or an earlier call returned without unlocking it.", call{}
	}
	if leak := file.leaks(); leak != "" {
		return Abandoned, "No call in progress holds it, so an earlier call returned without unlocking it. " + leak, call{}
	}
	return Abandoned, "No call in progress holds it, so an earlier call or loop iteration ended without unlocking it.", call{}
}

// describe returns a sentence for each of the first few distinct calls.
func describe(groups ...[]call) string {
	var sentences []string
	for _, calls := range groups {
		for _, c := range slices.SortedFunc(slices.Values(calls), byText) {
			sentences = append(sentences, c.String())
		}
	}
	sentences = slices.Compact(sentences)
	return strings.Join(sentences[:min(len(sentences), maxCalls)], " ")
}

func byText(a, b call) int { return strings.Compare(a.String(), b.String()) }
