package link

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// set returns t with its wall clock stepped by the given number of seconds and its
// monotonic reading unchanged. No API does this, so set edits the first word of t, which
// holds the wall-clock seconds above 30 bits of nanoseconds.
func set(t time.Time, seconds int64) time.Time {
	*(*uint64)(unsafe.Pointer(&t)) += uint64(seconds << 30)
	return t
}

func TestClock_IgnoresWallClockSteps(t *testing.T) {
	base := time.Now() // times in a bubble have no monotonic reading
	for _, step := range []int64{30, -30, 3600} {
		synctest.Test(t, func(t *testing.T) {
			var ahead atomic.Int64
			begin := time.Now()
			s := fuzzed()
			s.endpoint.config.Heartbeat, s.endpoint.config.DeadAfter = time.Second, 5*time.Second
			s.endpoint.clock = clock{began: base, now: func() time.Time { return set(base.Add(time.Since(begin)), ahead.Load()) }}
			l := newLink(s.endpoint, "client-y", true, 1)
			s.endpoint.table.addDialedSession(s)
			s.endpoint.table.updateRoute(l.address, func(w *route) { w.link = l })
			ctx, cancel := context.WithCancel(t.Context())
			go s.endpoint.heartbeatLoop(ctx)
			defer cancel()
			<-time.After(1500 * time.Millisecond)
			s.noteFrame()
			ahead.Store(step)
			<-time.After(3 * time.Second)
			if s.hasFailed() || l.isClosed() {
				t.Errorf("after a clock step of %d s, a peer heard 3 s ago was dropped: %v, %v", step, s.hasFailed(), l.isClosed())
			}
			<-time.After(4 * time.Second)
			synctest.Wait()
			if !errors.Is(s.err, wire.ErrUnreachable) || !l.isClosed() {
				t.Errorf("after a clock step of %d s, a peer silent for 7 s was not dropped: %v, %v", step, s.err, l.isClosed())
			}
		})
	}
}
