package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// A statusLine describes the work that the learner is waiting for.
type statusLine struct {
	timed atomic.Bool // showElapsed is running

	mu      sync.Mutex // also held while the line is written
	text    string     // "" between two steps of the work
	elapsed string     // precedes text; "" unless the work is timed
}

// note shows a one-line status message on a terminal until erase is called.
func (t *terminal) note(text string) {
	t.status.mu.Lock()
	defer t.status.mu.Unlock()
	t.status.text = text
	t.drawStatus(t.status.elapsed + text)
}

// erase clears the message shown by note.
func (t *terminal) erase() {
	t.status.mu.Lock()
	defer t.status.mu.Unlock()
	t.status.text = ""
	t.drawStatus("")
}

func (t *terminal) drawStatus(text string) {
	if t.screen {
		fmt.Fprint(t.out, "\r\x1b[2K"+t.paint(faint, t.clip(text)))
	}
}

// clip cuts off the end of text if it doesn't fit in one row.
func (t *terminal) clip(text string) string {
	if letters := []rune(text); t.width > 1 && len(letters) >= t.width {
		return string(letters[:t.width-2]) + "…"
	}
	return text
}

// statusInterval is how often showElapsed repeats the status message.
const statusInterval = 3 * time.Second

// showElapsed repeats the status message with the elapsed time until stop is called.
// Without a terminal, it writes those lines to stderr. A nested call has no effect.
func (t *terminal) showElapsed(ctx context.Context) (stop func()) {
	if t.status.timed.Swap(true) {
		return func() {}
	}
	began := time.Now()
	stopClock := background(ctx, func(ctx context.Context) {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(statusInterval):
				t.repeatStatus(time.Since(began))
			}
		}
	})
	return func() {
		stopClock()
		t.status.timed.Store(false)
		t.status.mu.Lock()
		defer t.status.mu.Unlock()
		t.status.elapsed = ""
	}
}

// showsElapsed reports whether [terminal.showElapsed] is running.
func (t *terminal) showsElapsed() bool { return t.status.timed.Load() }

func (t *terminal) repeatStatus(elapsed time.Duration) {
	t.status.mu.Lock()
	defer t.status.mu.Unlock()
	if t.status.text == "" {
		return // the caller may be printing
	}
	t.status.elapsed = fmt.Sprintf("[%.0f s] ", elapsed.Seconds())
	if line := t.status.elapsed + t.status.text; t.screen {
		t.drawStatus(line)
	} else {
		fmt.Fprintln(t.stderr, line)
	}
}
