package logs

import (
	"log/slog"
	"runtime"
	"runtime/debug"
	"sync"
	"time"
)

// panicInterval is the shortest time between two reports of panics in one place.
const panicInterval = 10 * time.Second

// A place identifies where a panic happened and was recovered, by the innermost frames of the stack.
type place [8]uintptr

// defaultPanics holds the throttle of each place for the default logger.
var defaultPanics sync.Map //nolint:gochecknoglobals // like that logger

// Panic logs the recovered value v with the stack of its panic, so the deferred function that recovered must call it. If l comes
// from [Patient], each place in the code is logged at most once every 10 seconds, so that one bug neither floods the log nor
// hides another. If l is nil, as in a query from outside an actor, Panic uses the default logger in the same way.
func Panic(l *slog.Logger, message string, v any, args ...any) {
	var throttles *sync.Map
	if l == nil {
		l, throttles = slog.Default(), &defaultPanics
	} else if h, ok := l.Handler().(*handler); ok {
		throttles = &h.queue.panics
	}

	if throttles != nil {
		var at place
		runtime.Callers(2, at[:]) // starts with the deferred function
		throttle, _ := throttles.LoadOrStore(at, new(Throttle))
		if !throttle.(*Throttle).Allow(panicInterval) {
			return
		}
	}
	l.Error(message, append(args, "panic", v, "stack", string(debug.Stack()))...)
}
