package logs

import (
	"log/slog"
	"runtime"
	"runtime/debug"
	"time"
)

// panicInterval is the shortest time between two reports of panics in one place.
const panicInterval = 10 * time.Second

// A place identifies where a panic happened and was recovered, by the innermost frames of the stack.
type place [8]uintptr

// Panic logs the recovered value v with the stack of its panic, so the deferred function that recovered must call it. If l comes
// from [Patient], each place in the code is logged at most once every 10 seconds, so that one bug neither floods the log nor
// hides another. Panic does nothing if l is nil.
func Panic(l *slog.Logger, message string, v any, args ...any) {
	if l == nil {
		return
	}
	if h, ok := l.Handler().(*handler); ok {
		var at place
		runtime.Callers(2, at[:]) // starts with the deferred function
		throttle, _ := h.queue.panics.LoadOrStore(at, new(Throttle))
		if !throttle.(*Throttle).Allow(panicInterval) {
			return
		}
	}
	l.Error(message, append(args, "panic", v, "stack", string(debug.Stack()))...)
}
