package judge

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/hang"
)

// Outcome is the result of running a learner's test against a subject.
type Outcome struct {
	Ending Ending
	Said   []string      // the test's output, without the lines added by go test
	Waited time.Duration // real time in which the test was blocked; 0 if it did not finish

	// RealTime reports that the test hung outside a bubble, in a wait that a timer might have ended.
	RealTime bool

	printed []string // the lines that it printed rather than logged, before any crash
	stuck   string   // what the learner's goroutines were doing after a hang, a deadlock or a leak, in sentences
}

// Ending describes how a run ended.
type Ending string

// The possible endings.
const (
	Passed    Ending = "passed"
	Failed    Ending = "failed"    // the test reported a failure
	Panicked  Ending = "panicked"  // includes deadlocks detected by the runtime
	Raced     Ending = "raced"     // the race detector found a data race
	Hung      Ending = "hung"      // the test is deadlocked or in an endless loop
	Unwritten Ending = "unwritten" // the test is still a stub
	aborted   Ending = "aborted"   // by the machine or the wall-clock timeout
)

// leaked reports whether the test leaked a goroutine from its bubble.
func (o Outcome) leaked() bool {
	return strings.Contains(strings.Join(o.Said, " "), "main bubble goroutine has exited but blocked goroutines remain")
}

// inBubble matches the header of a goroutine in a bubble.
var inBubble = regexp.MustCompile(`(?m)^goroutine .*synctest bubble`)

// bubbleInBubble reports whether the test called synctest.Test inside a bubble.
func (o Outcome) bubbleInBubble() bool {
	return o.Ending == Panicked && o.Mentions("called from within a synctest bubble")
}

// waitedMark is the prefix of the line that reports how long a test waited.
const waitedMark = "=== WAITED "

// stubMark is part of the error message that every stub returns.
const stubMark = "is not implemented yet; run "

// crashStart matches the first line of the report of a crash or a data race.
var crashStart = regexp.MustCompile(`panic: |fatal error: |^runtime: |^={18}$`)

func outcomeOf(output string, err error, killed bool) Outcome {
	var o Outcome
	var block []string
	crashed := false
	for line := range strings.Lines(output) {
		line = strings.TrimRight(line, "\r\n")
		if strings.Contains(line, "\tError Trace:") || len(block) > 0 && isTestifyLine(line) {
			block = append(block, line)
			continue
		}
		o.Said = append(o.Said, condense(block)...)
		block = nil
		if waited, ok := strings.CutPrefix(line, waitedMark); ok {
			us, _ := strconv.ParseInt(waited, 10, 64)
			o.Waited = time.Duration(us) * time.Microsecond
			continue
		}
		text := strings.TrimSpace(line)
		if text != "" && text != "PASS" && text != "FAIL" && !strings.HasPrefix(text, "--- ") && !strings.HasPrefix(text, "exit status") {
			o.Said = append(o.Said, text)
			crashed = crashed || crashStart.MatchString(line)
			if !crashed && !strings.HasPrefix(line, "    ") {
				o.printed = append(o.printed, line)
			}
		}
	}
	o.Said = append(o.Said, condense(block)...)
	o.Ending = endingOf(output, err, killed)
	if o.Ending == Hung || o.Ending == Panicked && strings.Contains(output, "panic: deadlock: ") {
		found := hang.Examine(output, func(goroutine string) bool {
			return !strings.Contains(goroutine, "\ninternal/synctest.Run(") // which only waits for the bubble
		})
		o.stuck = found.Evidence
		o.RealTime = strings.Contains(output, hang.Message+"blocked") && found.Cause == hang.NoMutex && !inBubble.MatchString(output)
	}
	switch o.Ending {
	case Panicked:
		o.Said = []string{panicSite(output) + panicOf(o.Said)}
	case Hung:
		o.Said = []string{hangOf(o.Said)}
	}
	return o
}

func endingOf(output string, err error, killed bool) Ending {
	switch {
	case strings.Contains(output, "panic: "+hang.Message):
		return Hung
	case killed, strings.Contains(output, "panic: test timed out"):
		return aborted
	case err == nil:
		return Passed
	case strings.Contains(output, stubMark):
		return Unwritten
	case strings.Contains(output, "WARNING: DATA RACE"):
		return Raced
	case strings.Contains(output, "\npanic: "), strings.HasPrefix(output, "panic: "), strings.Contains(output, "fatal error: "):
		return Panicked
	default:
		return Failed
	}
}

// panicOf returns the message of a panic. It drops the stack trace and the "panic: "
// prefix, so that the workshop command does not mistake it for a panic in this process.
func panicOf(said []string) string {
	for _, line := range said {
		for _, mark := range []string{"panic: ", "fatal error: "} {
			if about, ok := strings.CutPrefix(line, mark); ok {
				return strings.TrimSuffix(about, " [recovered, repanicked]")
			}
		}
	}
	return ""
}

// learnerFrame matches a stack frame in the learner's code.
var learnerFrame = regexp.MustCompile(`/chapters/(?:chapter\d+|capstone)/\w+/(\w+\.go:\d+)`)

// panicSite returns the learner's innermost line in the goroutine that panicked, as in "flake.go:12: ", or "".
func panicSite(output string) string {
	_, crash, _ := strings.Cut("\n"+output, "\npanic: ")
	if strings.HasPrefix(crash, "deadlock: ") { // raised by the bubble, not by the goroutine that is blocked
		return ""
	}
	_, stack, _ := strings.Cut(crash, "\ngoroutine ")
	stack, _, _ = strings.Cut(stack, "\n\n")
	stack, _, _ = strings.Cut(stack, "\ncreated by ")
	if frame := learnerFrame.FindStringSubmatch(stack); frame != nil {
		return frame[1] + ": "
	}
	return ""
}

// hangOf describes where a hung test is stuck.
func hangOf(said []string) string {
	outside := false // whether the current goroutine is only waiting for a bubble
	for _, line := range said {
		if strings.HasPrefix(line, "goroutine ") {
			outside = strings.Contains(line, "[synctest.Run")
		}
		if frame := learnerFrame.FindStringSubmatch(line); frame != nil && !outside {
			return "stuck at " + frame[1]
		}
	}
	return "did not finish"
}

// Mentions reports whether the test's output contains word.
func (o Outcome) Mentions(word string) bool {
	return strings.Contains(strings.Join(o.Said, "\n"), word)
}

// String returns a one-line summary of the outcome.
func (o Outcome) String() string {
	if len(o.Said) == 0 {
		return string(o.Ending)
	}
	const maxLength = 200
	said := strings.ReplaceAll(strings.Join(o.Said, "; "), ":; ", ": ")
	if runes := []rune(said); len(runes) > maxLength {
		said = string(runes[:maxLength]) + " …"
	}
	return string(o.Ending) + ": " + said
}
