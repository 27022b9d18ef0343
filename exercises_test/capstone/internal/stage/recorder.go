package stage

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/capstone/internal/history"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// A recorder collects the members' warnings, errors, panics and dead letters, and the errors of calls.
type recorder struct {
	mu      sync.Mutex
	entries []entry
}

// An entry is a log record, or something in the form of one.
type entry struct {
	at    time.Time
	text  string
	attrs map[string]string
}

// The texts of the entries that aren't log records.
const (
	failedCall       = "a call failed"
	failedActivation = "a grain failed to start"
	deadLetter       = "dead letter"
)

// cause returns the entry's error, or "".
func (e entry) cause() string { return e.attrs["error"] + e.attrs["cause"] }

func (e entry) String() string {
	text, _, _ := strings.Cut(e.text, "; ")
	for _, detail := range []string{e.attrs["type"], e.attrs["method"], e.cause()} {
		if detail != "" {
			text += ": " + detail
		}
	}
	return text
}

func (r *recorder) add(text string, attrs map[string]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entries = append(r.entries, entry{time.Now(), text, attrs})
}

func (r *recorder) all() []entry {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.entries)
}

func (r *recorder) reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entries = nil
}

func (r *recorder) failedCall(c history.Call) {
	text := failedCall
	if _, ok := errors.AsType[*cluster.ActivationError](c.Err); ok {
		text = failedActivation
	}
	r.add(text, map[string]string{"method": string(c.Method), "identity": c.Identity, "error": c.Err.Error()})
}

// event records the dead letters that carry the box office's own messages.
func (r *recorder) event(event any) {
	letter, ok := event.(*actor.DeadLetter)
	if !ok || letter.Sender != nil { // the sender of a request gets an error
		return
	}
	if name := fmt.Sprintf("%T", letter.Message); strings.Contains(name, "boxoffice.") || strings.Contains(name, "theater.") {
		r.add(deadLetter, map[string]string{"type": name, "cause": fmt.Sprint(letter.Reason)})
	}
}

// A handler is a [slog.Handler] that writes warnings and errors to a recorder.
type handler struct {
	log   *recorder
	attrs []slog.Attr
}

func (handler) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }
func (h handler) WithGroup(string) slog.Handler                  { return h }

func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.log, slices.Concat(h.attrs, attrs)}
}

func (h handler) Handle(_ context.Context, record slog.Record) error {
	attrs := map[string]string{}
	for _, a := range slices.AppendSeq(slices.Clone(h.attrs), record.Attrs) {
		attrs[a.Key] = a.Value.Resolve().String()
	}
	h.log.add(record.Message, attrs)
	return nil
}

// A loggedTest sends what testkit logs about the box office's messages to a recorder.
type loggedTest struct {
	testing.TB

	log *recorder
}

func (t loggedTest) Log(args ...any) { t.log.add(fmt.Sprint(args...), nil) }
