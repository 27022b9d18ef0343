package explore

import (
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

// maxLeaks is the number of leaked goroutines whose stacks are shown.
const maxLeaks = 3

// A goroutine is what a stack trace reveals about one. The numbers are empty if they are missing.
type goroutine struct {
	id, bubble, creator string
	stack               string
}

var (
	goroutineHeader = regexp.MustCompile(`^goroutine (\d+)(?:.*synctest bubble (\d+))?`)
	infrastructure  = regexp.MustCompile(
		`^(created by )?(` + rig.Library + `|google\.golang\.org/|(internal|runtime|testing|sync|time|context)[./])`)
	goroutineCreator = regexp.MustCompile(`\ncreated by .* in goroutine (\d+)`)
)

func parseGoroutine(stack string) goroutine {
	g := goroutine{stack: stack}
	if m := goroutineHeader.FindStringSubmatch(stack); m != nil {
		g.id, g.bubble = m[1], m[2]
	}
	if m := goroutineCreator.FindStringSubmatch(stack); m != nil {
		g.creator = m[1]
	}
	return g
}

func currentGoroutine() goroutine { return parseGoroutine(string(debug.Stack())) }

// currentGoroutineID is a faster way to get currentGoroutine().id.
func currentGoroutineID() string {
	header := make([]byte, 32)
	return strings.Fields(string(header[:runtime.Stack(header, false)]))[1]
}

// inBubble calls f with the number of a new bubble. It returns an error if goroutines remain in the bubble,
// where [synctest.Test] would panic. They stay blocked until the process exits.
func inBubble(t *testing.T, f func(t *testing.T, bubble string)) (leak error) {
	t.Helper()
	var bubble string
	defer func() {
		v := recover()
		if err, ok := v.(error); ok && strings.HasPrefix(err.Error(), "deadlock:") { // its type is unexported
			leak = leakError(goroutinesIn(bubble))
		} else if v != nil {
			panic(v) //nolint:forbidigo // continues a panic that is not about a leak
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		bubble = currentGoroutine().bubble
		f(t, bubble)
	})
	return nil
}

func goroutinesIn(bubble string) (all []goroutine) {
	stacks := make([]byte, 1<<20)
	n := runtime.Stack(stacks, true)
	for n == len(stacks) {
		stacks = make([]byte, 2*n)
		n = runtime.Stack(stacks, true)
	}
	for stack := range strings.SplitSeq(string(stacks[:n]), "\n\n") {
		if g := parseGoroutine(stack); g.bubble == bubble {
			all = append(all, g)
		}
	}
	return all
}

// leakError shows a few of the leaked goroutines, preferring those that run the application's code.
func leakError(leaked []goroutine) error {
	var own, others []string
	for _, g := range leaked {
		if stack := g.applicationStack(); stack != "" {
			own = append(own, stack)
		} else {
			others = append(others, strings.TrimSpace(g.stack))
		}
	}
	if len(own) == 0 {
		own = others
	}
	return fmt.Errorf("a goroutine was still blocked after the cluster had stopped\n"+
		"End it when its actor receives *actor.Stopped, or use grain.Await or actor.Reenter and return when the context is done.\n\n%s",
		strings.Join(own[:min(len(own), maxLeaks)], "\n\n"))
}

// applicationStack returns the stack of g without the frames of the library and of what it builds on, or "" if
// no frame remains.
func (g goroutine) applicationStack() string {
	lines := strings.Split(strings.TrimSpace(g.stack), "\n")
	kept := []string{lines[0]}
	for i := 2; i < len(lines); i++ {
		function, file := lines[i-1], lines[i]
		if strings.HasPrefix(file, "\t") && (!infrastructure.MatchString(function) || strings.Contains(file, "_test.go:")) {
			kept = append(kept, function, file)
		}
	}
	if len(kept) == 1 {
		return ""
	}
	return strings.Join(kept, "\n")
}

// panicSite returns the innermost frame of the current panic that is in the application's code. It must
// be called by a deferred function.
func panicSite() runtime.Frame {
	pcs := make([]uintptr, 64)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(0, pcs)])
	first, more := frames.Next()
	goroot, _, _ := strings.Cut(first.File, "runtime/extern.go") // empty with -trimpath
	for more {
		var f runtime.Frame
		f, more = frames.Next()
		standard := goroot != "" && strings.HasPrefix(f.File, goroot) ||
			strings.HasPrefix(f.Function, "runtime.") || strings.HasPrefix(f.Function, "internal/")
		if !standard && (!strings.HasPrefix(f.Function, rig.Library) || strings.HasSuffix(f.File, "_test.go")) {
			return f
		}
	}
	return runtime.Frame{}
}
