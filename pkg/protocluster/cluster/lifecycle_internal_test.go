package cluster

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// Operations run one at a time, and a waiting operation gives up when its context is
// done.
func TestLifecycle_SerializesOperations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newLifecycle()
		ctx, release, err := all.begin(t.Context())
		if err != nil || ctx.Err() != nil {
			t.Fatalf("begin = %v with context error %v, want nil and nil", err, ctx.Err())
		}
		short, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, _, err := all.begin(short); !errors.Is(err, context.DeadlineExceeded) || !strings.HasPrefix(err.Error(), "cluster: another Join or Leave is in progress: ") {
			t.Errorf("second begin = %v, want a timeout", err)
		}
		time.AfterFunc(time.Second, release)
		begin := time.Now()
		_, next, err := all.begin(t.Context())
		if err != nil || time.Since(begin) != time.Second {
			t.Fatalf("third begin = %v after %v, want nil once the first is released", err, time.Since(begin))
		}
		if ctx.Err() == nil {
			t.Error("context is not canceled after release")
		}
		next()
	})
}

// abort cancels the running operation, and close does not. Both cancel later
// operations.
func TestLifecycle_Interrupt(t *testing.T) {
	for name, interrupt := range map[string]bool{"close": false, "abort": true} {
		all := newLifecycle()
		ctx, release, err := all.begin(t.Context())
		if err != nil || all.closed() {
			t.Fatalf("%s: begin = %v, closed %t", name, err, all.closed())
		}
		if interrupt {
			all.abort()
		} else {
			all.close()
		}
		if interrupted := context.Cause(ctx) == ErrClosed; interrupted != interrupt || !all.closed() { //nolint:errorlint // the error is never wrapped
			t.Errorf("%s: running operation canceled = %t, closed = %t", name, interrupted, all.closed())
		}
		release()
		ctx, release, err = all.begin(t.Context())
		if err != nil || !errors.Is(context.Cause(ctx), ErrClosed) {
			t.Errorf("%s: later begin = %v with context cause %v, want ErrClosed as the cause", name, err, context.Cause(ctx))
		}
		release()
		all.abort() // no operation is running
	}
}
