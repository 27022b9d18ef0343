package membership

import (
	"log/slog"
	"runtime"
	"runtime/metrics"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// LoggingHost is a Host that logs when the node loses or regains its lease or its membership.
type LoggingHost struct {
	Host

	Logger *slog.Logger
	Strict bool // whether the host has strict kinds, which depend on the lease

	view    *sealedview.View // the latest view, or nil while the node is not a member
	epoch   uint64
	lapsed  time.Time // when the lease expired, or zero if no lapse was logged
	evicted bool      // removed and not yet rejoined
	leaving bool
}

// Installed implements Host.
func (l *LoggingHost) Installed(self string, view *sealedview.View) {
	me, _ := view.Member(self)
	l.epoch, l.leaving = view.Epoch, me != nil && me.State == sealedview.Leaving
	if l.evicted {
		l.evicted = false
		l.Logger.Info("membership: rejoined the cluster with a new ID", "id", self, "epoch", view.Epoch)
	}
	if l.view != nil {
		l.logDepartures(view)
	}
	l.view = view
	l.Host.Installed(self, view)
}

// logDepartures logs the members of the previous view that are missing from view, with the
// reasons.
func (l *LoggingHost) logDepartures(view *sealedview.View) {
	for i := range l.view.Members {
		m := &l.view.Members[i]
		if view.Has(m.ID) {
			continue
		}
		about := []any{"id", m.ID, "address", m.Address, "epoch", view.Epoch}
		switch why := view.Why[m.ID]; {
		case why != "":
			l.Logger.Warn("membership: member removed because "+why, about...)
		case m.State == sealedview.Leaving:
			l.Logger.Info("membership: member left", about...)
		case view.Before == l.view.Stamp: // this view removed it, but records no reason
			l.Logger.Warn("membership: member removed", about...)
		default: // this node missed the intermediate views
			l.Logger.Info("membership: member left or was removed", about...)
		}
	}
}

// Evicted implements Host.
func (l *LoggingHost) Evicted(self string, view *sealedview.View) {
	l.lapsed, l.view = time.Time{}, nil
	if !l.leaving {
		l.evicted = true
		l.Logger.Warn("membership: this member was removed from the cluster; discarding its activations and rejoining",
			"id", self, "epoch", view.Epoch)
	}
	l.Host.Evicted(self, view)
}

// Lapsed implements Host.
func (l *LoggingHost) Lapsed() {
	if l.Strict && !l.leaving {
		l.lapsed = time.Now()
		l.Logger.Warn("membership: lease expired; holding messages for strict kinds", "epoch", l.epoch, starvation())
	}
	l.Host.Lapsed()
}

// starvation returns the number of goroutines that are waiting for a processor, if they are enough to delay a renewal.
// Otherwise it returns the empty attribute, which isn't logged.
func starvation() slog.Attr {
	const perProcessor = 10 // each runs for 10 to 20 ms, and a renewal waits behind them several times
	runnable := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(runnable)
	if n := int(runnable[0].Value.Uint64()); n >= perProcessor*runtime.GOMAXPROCS(0) {
		return slog.Int("waiting_for_cpu", n)
	}
	return slog.Attr{}
}

// Regained implements Host.
func (l *LoggingHost) Regained() {
	if !l.lapsed.IsZero() {
		l.Logger.Info("membership: lease regained", "epoch", l.epoch,
			"after", time.Since(l.lapsed).Round(time.Millisecond).String())
		l.lapsed = time.Time{}
	}
	l.Host.Regained()
}
