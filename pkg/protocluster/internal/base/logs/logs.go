// Package logs keeps a blocked log destination from blocking the program. Otherwise, a
// full pipe would stall every goroutine that logs. It also throttles recurring warnings and panics.
package logs

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"
)

const (
	// writeTimeout is how long a write may take before callers stop waiting for writes.
	writeTimeout = 100 * time.Millisecond
	// maxQueued is the maximum number of queued records. Further records are counted and
	// dropped.
	maxQueued = 1000
)

// Patient returns a logger that writes records to l one at a time, in order. Normally, a
// logging call returns once its record is written. If a write takes more than 100 ms,
// calls stop waiting. Up to 1,000 records are then queued until l recovers, and a warning
// reports how many more were dropped.
func Patient(l *slog.Logger) *slog.Logger {
	if _, ok := l.Handler().(*handler); ok {
		return l
	}
	return slog.New(&handler{l.Handler(), &queue{root: l.Handler()}})
}

// handler is a slog.Handler that queues records for another handler.
type handler struct {
	next  slog.Handler
	queue *queue // shared with derived handlers
}

// Enabled implements slog.Handler.
func (h *handler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.next.Enabled(ctx, level)
}

// WithAttrs implements slog.Handler.
func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &handler{h.next.WithAttrs(attrs), h.queue}
}

// WithGroup implements slog.Handler.
func (h *handler) WithGroup(name string) slog.Handler {
	return &handler{h.next.WithGroup(name), h.queue}
}

// Handle implements slog.Handler.
func (h *handler) Handle(ctx context.Context, r slog.Record) error {
	l := &line{ctx: ctx, to: h.next, record: r, written: make(chan struct{})}
	if !h.queue.add(l) {
		return nil
	}
	select {
	case <-l.written:
		return l.err
	case <-time.After(writeTimeout):
		h.queue.markStuck()
		return nil
	}
}

// line is a queued record.
type line struct {
	ctx     context.Context //nolint:containedctx // the logging call's context, which handlers expect
	to      slog.Handler
	record  slog.Record
	written chan struct{}
	err     error // set before written is closed
}

// write writes the record. If the handler panics, the record is lost.
func (l *line) write() {
	defer close(l.written)
	defer func() {
		if v := recover(); v != nil {
			l.err = fmt.Errorf("logs: the handler panicked: %v", v)
		}
	}()
	l.err = l.to.Handle(l.ctx, l.record)
}

// queue holds unwritten records. A goroutine writes them for as long as there are any.
type queue struct {
	root   slog.Handler // receives the warning about dropped records
	panics sync.Map     // a *Throttle for each place

	mu      sync.Mutex
	lines   []*line
	writing bool // the writer goroutine is running
	stuck   bool // the current write has timed out
	dropped int  // records dropped since the last warning
}

// add queues l and reports whether the caller should wait for it to be written.
func (q *queue) add(l *line) (wait bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.lines) >= maxQueued {
		q.dropped++
		return false
	}
	if q.stuck {
		l.record = frozen(l.record) // it will be written after the caller has returned
	}
	q.lines = append(q.lines, l)
	if !q.writing {
		q.writing = true
		go q.write()
	}
	return !q.stuck
}

// markStuck makes callers stop waiting until the current write finishes.
func (q *queue) markStuck() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.stuck = q.writing
}

// write writes the queued records. A blocked write cannot be interrupted, so this
// goroutine may live until the process exits.
func (q *queue) write() {
	for l := q.next(); l != nil; l = q.next() {
		l.write()
	}
}

// next returns the next record to write, or nil if the writer should exit.
func (q *queue) next() *line {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.stuck = false
	if len(q.lines) > 0 {
		l := q.lines[0]
		q.lines = q.lines[1:]
		return l
	}
	if q.dropped > 0 {
		r := slog.NewRecord(time.Now(), slog.LevelWarn, "logs: dropped records while the log output was blocked", 0)
		r.Add("count", q.dropped)
		q.dropped = 0
		return &line{ctx: context.Background(), to: q.root, record: r, written: make(chan struct{})} //nolint:forbidigo // no caller
	}
	q.lines, q.writing = nil, false
	return nil
}

// frozen returns a copy of r in which mutable values are formatted as strings.
func frozen(r slog.Record) slog.Record {
	f := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	r.Attrs(func(a slog.Attr) bool {
		a.Value = a.Value.Resolve()
		if a.Value.Kind() == slog.KindAny {
			a.Value = slog.StringValue(fmt.Sprintf("%+v", a.Value.Any()))
		}
		f.AddAttrs(a)
		return true
	})
	return f
}
