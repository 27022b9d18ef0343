package testkit

import (
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
)

// A goroutine is what a stack trace reveals about one. The numbers are empty if they are missing.
type goroutine struct {
	id, bubble, creator string
	stack               string
}

var (
	goroutineHeader  = regexp.MustCompile(`^goroutine (\d+)(?:.*synctest bubble (\d+))?`)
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
		if !standard && (!strings.HasPrefix(f.Function, library) || strings.HasSuffix(f.File, "_test.go")) {
			return f
		}
	}
	return runtime.Frame{}
}
