package diagnose

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// advice maps the start of a panic message to a suggested fix.
var advice = []struct{ text, advice string }{
	{"assignment to entry in nil map", "initialize the map with make before writing to it, for example where you create its struct"},
	{"runtime error: invalid memory address or nil pointer", "look for a pointer, interface, map or function that was never initialized"},
	{"runtime error: index out of range", "check the length before indexing"},
	{"runtime error: slice bounds out of range", "check the length before slicing"},
	{"sync: negative WaitGroup counter", "every call to Done needs a matching earlier Add"},
	{"close of closed channel", "close the channel in only one place, or use sync.Once"},
	{"close of nil channel", "create the channel with make first"},
	{"send on closed channel", "close a channel only after all senders have finished"},
	{"interface conversion", "use the form v, ok := x.(T), and handle the case where ok is false"},
}

// crashes maps the start of a line printed by a crashing test binary to its diagnosis. The
// first match wins.
var crashes = []struct {
	text     string
	kind     Kind
	sentence string
}{
	{"panic: deadlock: main bubble goroutine has exited", Leak, "A goroutine that your code started was still running " +
		"or blocked when the test ended. Every goroutine needs an owner that stops it, using a context or a " +
		"channel, and waits for it to exit."},
	{"panic: deadlock", Deadlock, allBlocked},
	{"fatal error: all goroutines are asleep", Deadlock, allBlocked},
	{"fatal error: concurrent map", Race, "Two goroutines accessed the same map concurrently. Go reports only one of them, " +
		"and the mistake may be in the other. Hold the same mutex in every method that reads or writes the map."},
	{"fatal error: sync: unlock of unlocked", Panic, notLocked},
	{"fatal error: sync: Unlock of unlocked", Panic, notLocked},
	{"fatal error: sync: RUnlock of unlocked", Panic, notLocked},
	{"runtime: goroutine stack exceeds", Panic, infiniteRecursion},
	{"fatal error: stack overflow", Panic, infiniteRecursion},
}

const (
	allBlocked = "All goroutines are blocked, and nothing can wake them. Look for a mutex that is never unlocked, or a " +
		"channel that is never sent to or closed."
	sendAdvice = "A send blocks until a goroutine receives, unless the channel's buffer has room. Check which goroutine " +
		"should receive, and whether it can be busy or gone by then."
	receiveAdvice = "Check which goroutine should send on that channel or close it, and whether it does so on every path."
	notLocked     = "Your code unlocked a mutex that was not locked. Put defer mu.Unlock() right after mu.Lock(), and " +
		"don't unlock it anywhere else."
	dataRace = "Two goroutines accessed the same memory concurrently. The mistake can be on either side: " +
		"both must hold the same mutex, even to read, unless each has its own copy."
	infiniteRecursion = "A function is stuck in infinite recursion. Check its base case."
)

// crash diagnoses a test binary's crash from its output. It returns nil if the binary did
// not crash.
func crash(r *suite.Result, lines []string) *Diagnosis {
	stack := frames(r.Exercise, lines)
	for _, line := range lines {
		text := strings.TrimSpace(line)
		if how, ok := strings.CutPrefix(text, "panic: test hung: "); ok {
			return hang(stack, strings.HasPrefix(how, "busy"), lines)
		}
		if strings.HasPrefix(text, "WARNING: DATA RACE") {
			return &Diagnosis{Kind: Race, Where: raceSides(r.Exercise, lines), Message: dataRace}
		}
		for _, end := range crashes {
			if strings.HasPrefix(text, end.text) {
				if v := blockedSend(stack); v != nil && end.kind == Deadlock {
					return v
				}
				return &Diagnosis{Kind: end.kind, Where: stack.where(), Message: end.sentence}
			}
		}
		if what, ok := strings.CutPrefix(text, "panic: "); ok {
			return panicked(what, stack)
		}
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

func panicked(text string, stack stack) *Diagnosis {
	text = strings.TrimSuffix(strings.TrimSuffix(text, " [recovered, repanicked]"), " [recovered]")
	todo := "return an error instead, because library code should not panic"
	for _, a := range advice {
		if strings.HasPrefix(text, a.text) {
			todo = a.advice
		}
	}
	sentence := fmt.Sprintf("Your code panicked: %s. %s%s.", text, strings.ToUpper(todo[:1]), todo[1:])
	return &Diagnosis{Kind: Panic, Where: stack.where(), Message: sentence}
}

// hang diagnoses a timeout from the state of the learner's goroutines, and from whether the process
// was mostly busy or blocked. The lines of the crash may explain why they are waiting for a mutex.
func hang(stack stack, busy bool, lines []string) *Diagnosis {
	stack = stack.suspectsFirst(busy)
	v := &Diagnosis{Kind: Hang, TimedOut: true, Where: stack.where(), Message: "The tests timed out. Look for an infinite loop, or for " +
		"code that waits for something that never happens."}
	if len(stack) == 0 {
		return v
	}
	if deep := stack.recursion(); deep != nil {
		return &Diagnosis{Kind: Panic, TimedOut: true, Where: deep.where(), Message: infiniteRecursion}
	}
	channel, send := evidence(lines, "channel"), blockedSend(stack)
	switch state := stack[0].state; {
	case stack[0].locked() && channel != "":
		root, _, _ := strings.Cut(channel, ", and ")
		v.Kind, v.Where = Deadlock, stack.startingWith(func(f frame) bool { return strings.HasSuffix(root, " "+f.line()) }).where()
		v.Message = channel + " " + receiveAdvice
		if strings.Contains(root, " to send ") {
			v.Message = channel + " " + sendAdvice
		}
		v.Message += " If the other side needs the mutex to get there, unlock it first."
	case stack[0].locked():
		v.Kind = Deadlock
		v.Message = cmp.Or(evidence(lines, "mutex"), "The tests hung because your code is waiting for a mutex that is never unlocked.") +
			" Put defer mu.Unlock() right after mu.Lock(). While you hold the mutex, don't block, and don't call anything " +
			"that locks it again."
	case !busy && send != nil:
		v.Kind, v.Message, v.Where = Deadlock, send.Message, send.Where
	case !busy && (strings.HasPrefix(state, "chan") || strings.HasPrefix(state, "select")):
		v.Kind = Deadlock
		v.Message = "The tests hung because your code is waiting on a channel that is never sent to or closed. Select " +
			"on ctx.Done() as well."
	case busy && stack[0].running():
		v.Message = "The tests hung because your code is in an infinite loop. Check what should make the loop's condition false."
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
	why := "nothing is receiving from it. " + sendAdvice
	if strings.Contains(stack[0].state, "nil chan") {
		why = "the channel is nil. Create it with make first."
	}
	return &Diagnosis{Kind: Deadlock, Where: stack.where(),
		Message: fmt.Sprintf("%s is waiting to send on a channel at %s, and %s", function, line, why)}
}
