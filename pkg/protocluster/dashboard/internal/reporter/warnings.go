package reporter

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// MaxWarnings is the number of warnings that a reporter keeps.
const MaxWarnings = 100

// maxWarningBytes limits the text of a warning.
const maxWarningBytes = 1000

// warningLog holds a node's most recent warnings and errors, oldest first.
type warningLog struct {
	mu  sync.Mutex
	all []warning
}

type warning struct {
	at    time.Time
	level slog.Level
	text  string
}

// Log returns a handler that passes records to next, and keeps the latest at level WARN or above.
func (r *Reporter) Log(next slog.Handler) slog.Handler {
	return &logHandler{Handler: next, warnings: r.warnings, name: r.config.Name}
}

// logHandler is the handler returned by Log.
type logHandler struct {
	slog.Handler

	warnings *warningLog
	name     string // member name; omitted from attributes because the output already shows it
	with     string // formatted attributes from WithAttrs
	group    string // key prefix from WithGroup
}

// Enabled implements slog.Handler.
func (l *logHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn || l.Handler.Enabled(ctx, level)
}

// Handle implements slog.Handler.
func (l *logHandler) Handle(ctx context.Context, record slog.Record) error {
	if record.Level >= slog.LevelWarn {
		l.warnings.add(warning{record.Time, record.Level, l.text(record)})
	}
	if !l.Handler.Enabled(ctx, record.Level) {
		return nil
	}
	return l.Handler.Handle(ctx, record)
}

// WithAttrs implements slog.Handler.
func (l *logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	next := *l
	next.Handler = l.Handler.WithAttrs(attrs)
	var with strings.Builder
	for _, a := range attrs {
		if l.group != "" || !a.Equal(slog.String("name", l.name)) {
			appendAttr(&with, l.group, a)
		}
	}
	next.with += with.String()
	return &next
}

// WithGroup implements slog.Handler.
func (l *logHandler) WithGroup(name string) slog.Handler {
	next := *l
	next.Handler = l.Handler.WithGroup(name)
	if name != "" {
		next.group += name + "."
	}
	return &next
}

func (l *logHandler) text(record slog.Record) string {
	var text strings.Builder
	text.WriteString(record.Message + l.with)
	record.Attrs(func(a slog.Attr) bool {
		appendAttr(&text, l.group, a)
		return text.Len() < maxWarningBytes
	})
	return display.Clip(text.String(), maxWarningBytes)
}

// appendAttr appends a to text, resolving any LogValuer and flattening groups.
func appendAttr(text *strings.Builder, group string, a slog.Attr) {
	a.Value = a.Value.Resolve()
	if a.Equal(slog.Attr{}) { // slog.Handler requires that
		return
	}
	if a.Value.Kind() != slog.KindGroup {
		text.WriteString(" " + group + a.String())
		return
	}
	if a.Key != "" {
		group += a.Key + "."
	}
	for _, member := range a.Value.Group() {
		appendAttr(text, group, member)
	}
}

func (t *warningLog) add(latest warning) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.all) == MaxWarnings {
		t.all = slices.Delete(t.all, 0, 1)
	}
	t.all = append(t.all, latest)
}

func (t *warningLog) newest() []warning {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.all)
}

// RecentWarnings returns the warnings that [Reporter.Log] has kept, oldest first.
func (r *Reporter) RecentWarnings() *dashboardpb.TroublesReply {
	reply := new(dashboardpb.TroublesReply)
	for _, t := range r.warnings.newest() {
		reply.Troubles = append(reply.Troubles, &dashboardpb.Trouble{Age: int64(time.Since(t.at)), Level: t.level.String(), Text: t.text})
	}
	return reply
}
