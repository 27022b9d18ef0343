package lifetime

import (
	"context"
	"errors"
	"testing"
	"time"
)

// A slow Suspend must still cancel the earlier contexts, and must not cancel later ones.
func TestLifetime_SlowSuspend(t *testing.T) {
	var l Lifetime
	before := l.Context(l.NextMessage(), time.Time{})
	l.state.Or(suspended) // the first half of Suspend
	since := l.Context(l.NextMessage(), time.Time{})
	if !errors.Is(context.Cause(before), ErrSuspended) {
		t.Errorf("cause = %v, want %v", context.Cause(before), ErrSuspended)
	}
	l.end(0)
	if since.Err() != nil {
		t.Errorf("Err for a later message = %v, want nil", since.Err())
	}
}
