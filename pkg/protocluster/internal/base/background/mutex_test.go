package background

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

var errClosed = errors.New("closed")

// Operations run one at a time, and a waiting operation gives up when its context is
// done.
func TestSerial_SerializesOperations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := NewCancelableMutex(errClosed)
		ctx, release, err := all.Begin(t.Context())
		if err != nil || ctx.Err() != nil {
			t.Fatalf("begin = %v with context error %v, want nil and nil", err, ctx.Err())
		}
		short, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, _, err := all.Begin(short); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("second begin = %v, want a timeout", err)
		}
		time.AfterFunc(time.Second, release)
		begin := time.Now()
		_, next, err := all.Begin(t.Context())
		if err != nil || time.Since(begin) != time.Second {
			t.Fatalf("third begin = %v after %v, want nil once the first is released", err, time.Since(begin))
		}
		if ctx.Err() == nil {
			t.Error("context is not canceled after release")
		}
		next()
	})
}

// Abort cancels the running operation, and Close does not. Both cancel later
// operations.
func TestSerial_Interrupt(t *testing.T) {
	for name, interrupt := range map[string]bool{"close": false, "abort": true} {
		all := NewCancelableMutex(errClosed)
		ctx, release, err := all.Begin(t.Context())
		if err != nil || all.Closed() {
			t.Fatalf("%s: begin = %v, closed %t", name, err, all.Closed())
		}
		if interrupt {
			all.Abort()
		} else {
			all.Close()
		}
		if interrupted := context.Cause(ctx) == errClosed; interrupted != interrupt || !all.Closed() { //nolint:errorlint // the error is never wrapped
			t.Errorf("%s: running operation canceled = %t, closed = %t", name, interrupted, all.Closed())
		}
		release()
		ctx, release, err = all.Begin(t.Context())
		if err != nil || !errors.Is(context.Cause(ctx), errClosed) {
			t.Errorf("%s: later begin = %v with context cause %v, want errClosed as the cause", name, err, context.Cause(ctx))
		}
		release()
		all.Abort() // no operation is running
	}
}
