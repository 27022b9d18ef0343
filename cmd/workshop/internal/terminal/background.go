package terminal

import (
	"context"
	"sync"
)

// Background runs work in a goroutine. The function stop cancels the context of work, and waits for work to return.
func Background(ctx context.Context, work func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var worker sync.WaitGroup
	worker.Go(func() {
		defer restoreOnPanic(ctx)
		work(ctx)
	})
	return func() {
		cancel()
		worker.Wait()
	}
}

// RestoreKey is the context key of a func() that restores the terminal's mode.
type RestoreKey struct{}

// restoreOnPanic restores the terminal before a panic ends the program, which runs no deferred calls of
// other goroutines. It must be deferred directly.
func restoreOnPanic(ctx context.Context) {
	if v := recover(); v != nil {
		if restore, ok := ctx.Value(RestoreKey{}).(func()); ok {
			restore()
		}
		panic(v)
	}
}
