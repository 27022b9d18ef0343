package grains

// A Continuation is a function that actor.Context.ReenterAfter calls with the result of a future.
type Continuation = func(value any, err error)
