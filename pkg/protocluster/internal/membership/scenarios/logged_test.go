package scenarios_test

import (
	"bytes"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// viewOf returns a view with one member.
func viewOf(epoch uint64, id string, state sealedview.State) *sealedview.View {
	return &sealedview.View{Epoch: epoch, Members: []sealedview.Member{{ID: id, State: state}}}
}

func TestLogged(t *testing.T) {
	const (
		lapsed  = `level=WARN msg="membership: lease expired; holding messages for strict kinds" epoch=1` + "\n"
		evicted = `level=WARN msg="membership: this member was removed from the cluster; discarding its activations and rejoining" id=a epoch=2` + "\n"
	)
	up, leaving := sealedview.Active, sealedview.Leaving
	rows := []struct {
		name   string
		relax  bool
		events func(h membership.Host)
		want   string
	}{
		{"view changes", false, func(h membership.Host) {
			h.Installed("a", viewOf(1, "a", up))
			h.Regained()
			h.Installed("a", viewOf(2, "a", up))
			h.Regained()
		}, ""},
		{"a short pause", false, func(h membership.Host) {
			h.Installed("a", viewOf(1, "a", up))
			h.Lapsed()
			<-time.After(1500 * time.Millisecond)
			h.Regained()
			h.Regained()
		}, lapsed + `level=INFO msg="membership: lease regained" epoch=1 after=1.5s` + "\n"},
		{"a long pause", false, func(h membership.Host) {
			h.Installed("a", viewOf(1, "a", up))
			h.Lapsed()
			h.Evicted("a", viewOf(2, "b", up))
			h.Installed("a.2", viewOf(3, "a.2", up))
			h.Regained()
			h.Installed("a.2", viewOf(4, "a.2", up))
		}, lapsed + evicted + `level=INFO msg="membership: rejoined the cluster with a new ID" id=a.2 epoch=3` + "\n"},
		{"a leave", false, func(h membership.Host) {
			h.Installed("a", viewOf(1, "a", leaving))
			h.Lapsed()
			h.Evicted("a", viewOf(2, "b", up))
		}, ""},
		{"a pause without strict kinds", true, func(h membership.Host) {
			h.Installed("a", viewOf(1, "a", up))
			h.Lapsed()
			h.Regained()
			h.Evicted("a", viewOf(2, "b", up))
		}, evicted},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var out bytes.Buffer
				var plain, told echo
				row.events(&plain)
				row.events(&membership.LoggingHost{Host: &told, Logger: loggerWithoutTime(&out), Strict: !row.relax})
				if out.String() != row.want {
					t.Errorf("logged:\n%swant:\n%s", out.String(), row.want)
				}
				if !slices.Equal(told, plain) {
					t.Errorf("host calls = %v, want %v", told, plain)
				}
			})
		})
	}
}

// loggerWithoutTime returns a logger that omits timestamps.
func loggerWithoutTime(out *bytes.Buffer) *slog.Logger {
	return slog.New(slog.NewTextHandler(out, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}}))
}

// echo is a Host that records its calls.
type echo []string

func (e *echo) Installed(self string, _ *sealedview.View) { *e = append(*e, "installed "+self) }
func (e *echo) Evicted(self string, _ *sealedview.View)   { *e = append(*e, "evicted "+self) }
func (e *echo) Lapsed()                                   { *e = append(*e, "lapsed") }
func (e *echo) Regained()                                 { *e = append(*e, "regained") }
