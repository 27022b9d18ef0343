package background

import (
	"runtime"
	"strings"
)

// InTask reports whether the calling goroutine was started by [Tasks.Go]. Shutdown code
// uses it to avoid waiting for the task that called it. InTask walks the whole stack, so
// it is too slow for frequent use.
func InTask() bool { return within("internal/base/background.(*Tasks).Go") }

// within reports whether any of functions, or a closure inside one, is on the call stack.
// Names are in the runtime's format without the library's path, such as
// "internal/base/background.(*Tasks).Go".
func within(functions ...string) bool {
	pcs := make([]uintptr, 64)
	for skip := 2; ; skip += len(pcs) { // skip Callers and within
		n := runtime.Callers(skip, pcs)
		frames := runtime.CallersFrames(pcs[:n])
		for more := n > 0; more; {
			var f runtime.Frame
			f, more = frames.Next()
			_, name, ours := strings.Cut(f.Function, "/pkg/protocluster/")
			for _, function := range functions {
				if ours && (name == function || strings.HasPrefix(name, function+".")) {
					return true
				}
			}
		}
		if n < len(pcs) {
			return false
		}
	}
}
