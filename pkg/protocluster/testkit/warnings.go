package testkit

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
)

// maxWarnings is the number of different warnings that a failed test shows.
const maxWarnings = 5

// stateWarnings collects the first warnings of package state. A posted or scheduled call has no caller, so
// they are the only sign of why it failed.
type stateWarnings struct {
	mu    sync.Mutex
	texts []string // distinct
}

// showIfFailed logs the warnings if t has failed.
func (w *stateWarnings) showIfFailed(t testing.TB) {
	t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.texts) > 0 && t.Failed() {
		t.Log("testkit: the nodes logged:\n" + strings.Join(w.texts, "\n"))
	}
}

// A warningHandler is the slog.Handler that fills a stateWarnings.
type warningHandler struct {
	*stateWarnings

	cause string // the attribute "error"
}

func (warningHandler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn
}

func (h warningHandler) WithGroup(string) slog.Handler { return h }

func (h warningHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return h.with(slices.Values(attrs))
}

func (h warningHandler) with(attrs iter.Seq[slog.Attr]) warningHandler {
	for a := range attrs {
		if a.Key == "error" {
			h.cause = fmt.Sprintf(": %.500q", a.Value.String())
		}
	}
	return h
}

func (h warningHandler) Handle(_ context.Context, r slog.Record) error {
	if !strings.HasPrefix(r.Message, "state: ") {
		return nil
	}
	text := r.Message + h.with(r.Attrs).cause
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.texts) < maxWarnings && !slices.Contains(h.texts, text) {
		h.texts = append(h.texts, text)
	}
	return nil
}
