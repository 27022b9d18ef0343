package link

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// heartbeatLoop detects peers that have died without closing their connections. It runs from Open until Close. At each interval, it
// sends a heartbeat over every session, and fails the sessions on which nothing has arrived for Config.DeadAfter. It also removes
// links and reports that have expired.
//
// If this process is paused, as by a debugger, every peer seems silent afterward, although its heartbeats may be waiting to be read.
// No session is therefore failed until one interval after a pause.
func (e *Endpoint) heartbeatLoop(ctx context.Context) {
	ticker := time.NewTicker(e.config.Heartbeat)
	defer ticker.Stop()
	lastTick := e.elapsed()
	resumedAt := lastTick

	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}

		now := e.elapsed()
		wasPaused := now-lastTick > 2*e.config.Heartbeat
		if wasPaused {
			resumedAt = now
		}
		lastTick = now
		e.prober.expireReports(now)

		sessions, links := e.table.snapshot()
		for _, s := range sessions {
			if silence := s.silence(); silence > e.config.DeadAfter && now-resumedAt >= e.config.Heartbeat {
				s.fail(wire.Fault(wire.ErrUnreachable, "%s has been silent for %v", s.Address, silence.Round(time.Millisecond)))
			}
			if s.heartbeatDue() || wasPaused {
				s.control.heartbeatDue.Store(true)
				wakeUp(s.control.wake)
			}
		}

		for _, l := range links {
			if l.expire() {
				e.table.removeLink(l)
			}
		}
	}
}

// heartbeatDue reports whether to send a heartbeat in this interval. With Config.AdaptiveHeartbeat, one is skipped if the next would
// still come within half of the peer's timeout. Other traffic does not replace heartbeats, because a large message may take longer
// than that to arrive.
func (s *session) heartbeatDue() bool {
	s.skippedHeartbeats++
	gapIfSkipped := time.Duration(s.skippedHeartbeats+1) * s.endpoint.config.Heartbeat
	if s.endpoint.config.AdaptiveHeartbeat && 2*gapIfSkipped <= s.silenceTimeout {
		return false
	}
	s.skippedHeartbeats = 0
	return true
}
