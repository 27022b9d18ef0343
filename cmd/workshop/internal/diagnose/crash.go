package diagnose

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/internal/markdown"
)

// crashes maps the start of a line printed by a crashing test binary to its diagnosis. The
// first match wins.
var crashes = []struct {
	text     string
	kind     Kind
	sentence string
}{
	{"panic: deadlock", Deadlock, allBlocked},
	{"fatal error: all goroutines are asleep", Deadlock, allBlocked},
	{"fatal error: concurrent map", Race, "Two goroutines accessed the same map concurrently. Go reports only one of them."},
	{"fatal error: sync: unlock of unlocked", Panic, notLocked},
	{"fatal error: sync: Unlock of unlocked", Panic, "Unlock was called on a mutex that was not locked for writing."},
	{"fatal error: sync: RUnlock of unlocked", Panic, "RUnlock was called on a mutex that was not locked for reading."},
	{"runtime: goroutine stack exceeds", Panic, overflow},
	{"fatal error: stack overflow", Panic, overflow},
}

const (
	allBlocked = "All goroutines are blocked, and nothing can wake them."
	sendRule   = "A send blocks until a goroutine receives, unless the channel's buffer has room."
	notLocked  = "Unlock was called on a mutex that was not locked."
	dataRace   = "Two goroutines accessed the same memory, and nothing ordered one access before the other."
	stopAdvice = " Check that you stop or close everything that you start, including when you return an error."
	overflow   = "A recursion went so deep that the stack overflowed."
)

var crashStart = regexp.MustCompile(`^(panic: |fatal error: |runtime: goroutine stack exceeds|` + raceWarning + `)`)

// crash diagnoses a test binary's crash from its output. It returns nil if the binary did
// not crash.
func crash(r *suite.Result, lines []string) *Diagnosis {
	for i, line := range lines {
		text := strings.TrimSpace(line)
		if !crashStart.MatchString(text) {
			continue
		}
		dump := lines[i:] // earlier stacks belong to other failures
		stack := frames(r.Exercise, dump)
		if strings.HasPrefix(text, "panic: deadlock: main bubble goroutine has exited") {
			return withGoroutineRule(r.Exercise, leak(stack, dump))
		}
		if how, ok := strings.CutPrefix(text, "panic: test hung: "); ok {
			return hang(stack, strings.HasPrefix(how, "busy"), lines)
		}
		if strings.HasPrefix(text, raceWarning) {
			return &Diagnosis{Kind: Race, Where: raceSides(r.Exercise, lines), Message: dataRace}
		}
		for _, end := range crashes {
			if strings.HasPrefix(text, end.text) {
				if end.kind != Deadlock {
					stack = stack.crashed()
				} else if v := blockedSend(stack); v != nil {
					return v
				}
				return &Diagnosis{Kind: end.kind, Where: stack.where(), Message: end.sentence}
			}
		}
		_, what, _ := strings.Cut(text, ": ")
		return panicked(what, stack.crashed(), dump)
	}
	return nil
}

// evidence returns the explanation with the given label that the tests' watchdog adds to its panic, or "".
func evidence(lines []string, label string) string {
	for _, line := range lines {
		if text, ok := strings.CutPrefix(strings.TrimSpace(line), label+": "); ok {
			return text
		}
	}
	return ""
}

func panicked(text string, stack stack, dump []string) *Diagnosis {
	text = strings.TrimSuffix(strings.TrimSuffix(text, " [recovered, repanicked]"), " [recovered]")
	if len(stack) == 0 {
		return &Diagnosis{Kind: Panic, Where: providedPlaces(dump),
			Message: fmt.Sprintf("The test panicked: %s. None of your functions was on the stack.", text)}
	}
	return &Diagnosis{Kind: Panic, Where: stack.where(), Message: fmt.Sprintf("Your code panicked: %s.", text)}
}

// leak describes the goroutines that were left in a test's bubble.
func leak(stack stack, dump []string) *Diagnosis {
	stack = slices.DeleteFunc(stack, func(f frame) bool { return !f.bubbled })
	if len(stack) > 0 {
		return &Diagnosis{Kind: Leak, Where: stack.where(), Message: "A goroutine was still blocked when the test ended:"}
	}
	const advice = " None of the remaining goroutines is in your code." + stopAdvice
	left := bubbled(dump)
	for _, owner := range owners {
		if strings.Contains(strings.Join(left, "\n"), "/pkg/protocluster/"+owner.pkg) {
			return &Diagnosis{Kind: Leak, Message: owner.name + " was still running when the test ended." + advice}
		}
	}
	return &Diagnosis{Kind: Leak, Where: providedPlaces(left), Message: "Goroutines were still blocked when the test ended." + advice}
}

// goroutineHeading matches a heading such as "No lasting goroutines". Its first paragraph is the rule.
var goroutineHeading = regexp.MustCompile(`^No .*goroutines$`)

// withGoroutineRule starts the message of v with the rule on goroutines in e's lesson, if that has one. The
// rule replaces the advice to stop them, because such an exercise has no method that could.
func withGoroutineRule(e *course.Exercise, v *Diagnosis) *Diagnosis {
	sections := e.Sections()
	if i := slices.IndexFunc(sections, func(s markdown.Section) bool { return goroutineHeading.MatchString(s.Title) }); i >= 0 {
		paragraph, _, _ := strings.Cut(strings.TrimSpace(sections[i].Body), "\n\n")
		rule := strings.Join(strings.Fields(strings.ReplaceAll(paragraph, "`", "")), " ")
		v.Message = fmt.Sprintf("The lesson says: %q %s", rule, strings.TrimSuffix(v.Message, stopAdvice))
	}
	return v
}

// owners names what the goroutines of the library's packages belong to. Each one uses those after it.
var owners = []struct{ pkg, name string }{
	{"cluster", "A cluster node"},
	{"remote", "A node"},
	{"actor", "An actor system"},
}

// hang diagnoses a timeout from the state of the learner's goroutines, and from whether the process
// was mostly busy or blocked. The lines of the crash may explain why they are waiting for a mutex.
func hang(stack stack, busy bool, lines []string) *Diagnosis {
	stack = stack.suspectsFirst(busy)
	v := &Diagnosis{Kind: Hang, TimedOut: true, Where: stack.where(), Message: "The tests timed out."}
	if len(stack) == 0 {
		return v
	}
	if deep := stack.recursion(); deep != nil {
		return &Diagnosis{Kind: Hang, TimedOut: true, Where: deep.where(),
			Message: "The tests timed out while your code was deep in a recursion."}
	}
	clock, channel, send := evidence(lines, "clock"), evidence(lines, "channel"), blockedSend(stack)
	switch state := stack[0].state; {
	case clock != "":
		v.Kind, v.Message = Stalled, clock
	case stack[0].locked() && channel != "":
		root, _, _ := strings.Cut(channel, ", and ")
		v.Kind, v.Where = Deadlock, stack.startingWith(func(f frame) bool { return strings.HasSuffix(root, " "+f.line()) }).where()
		v.Message = channel
		if strings.Contains(root, " to send ") {
			v.Message = channel + " " + sendRule
		}
	case stack[0].locked():
		v.Kind = Deadlock
		v.Message = cmp.Or(evidence(lines, "mutex"), "The tests hung while your code was waiting for a mutex.")
	case !busy && send != nil:
		v.Kind, v.Message, v.Where = Deadlock, send.Message, send.Where
	case !busy && (strings.HasPrefix(state, "chan") || strings.HasPrefix(state, "select")):
		v.Kind = Deadlock
		v.Message = "The tests hung while your code was waiting on a channel."
	case busy && stack[0].running():
		v.Message = "The tests timed out while your code was still running."
	}
	return v
}

// blockedSend diagnoses a deadlock in which the learner's code can't send on a channel, or returns nil. A
// blocked receive proves less, because that is how an idle goroutine waits.
func blockedSend(stack stack) *Diagnosis {
	if stack = stack.startingWith(frame.sending); len(stack) == 0 || !stack[0].sending() {
		return nil
	}
	line, function, _ := strings.Cut(stack[0].place, " in ")
	why := "nothing is receiving from it. " + sendRule
	if strings.Contains(stack[0].state, "nil chan") {
		why = "the channel is nil, so the send blocks forever."
	}
	return &Diagnosis{Kind: Deadlock, Where: stack.where(),
		Message: fmt.Sprintf("%s is waiting to send on a channel at %s, and %s", function, line, why)}
}
