package terminal

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// A statusLine describes the work that the learner is waiting for.
type statusLine struct {
	timed atomic.Bool // ShowElapsed is running

	mu      sync.Mutex // also held while the line is written
	text    string     // "" between two steps of the work
	elapsed string     // precedes text; "" unless the work is timed
}

// ShowStatus shows a one-line status message on a terminal until [Terminal.EraseStatus] is called.
func (t *Terminal) ShowStatus(text string) {
	t.status.mu.Lock()
	defer t.status.mu.Unlock()
	t.status.text = text
	t.drawStatus(t.status.elapsed + text)
}

// EraseStatus clears the message shown by [Terminal.ShowStatus].
func (t *Terminal) EraseStatus() {
	t.status.mu.Lock()
	defer t.status.mu.Unlock()
	t.status.text = ""
	t.drawStatus("")
}

// PrintNotice writes a paragraph to t.Stderr, above any status message. Like those, it may come from any goroutine.
func (t *Terminal) PrintNotice(text string) {
	t.status.mu.Lock()
	defer t.status.mu.Unlock()
	t.drawStatus("")
	fmt.Fprintln(t.Stderr, t.Wrap(text, ""))
	t.drawStatus(t.status.text)
}

func (t *Terminal) drawStatus(text string) {
	if t.IsScreen {
		fmt.Fprint(t.Out, "\r\x1b[2K"+t.Paint(Faint, t.Clip(text)))
	}
}

// Clip cuts off the end of text if it doesn't fit in one row.
func (t *Terminal) Clip(text string) string {
	if letters := []rune(text); t.Width > 1 && len(letters) >= t.Width {
		return string(letters[:t.Width-2]) + "…"
	}
	return text
}

// statusInterval is how often ShowElapsed repeats the status message.
const statusInterval = 3 * time.Second

// ShowElapsed repeats the status message with the elapsed time until stop is called.
// Without a terminal, it writes those lines to stderr. A nested call has no effect.
func (t *Terminal) ShowElapsed(ctx context.Context) (stop func()) {
	if t.status.timed.Swap(true) {
		return func() {}
	}
	began := time.Now()
	stopClock := Background(ctx, func(ctx context.Context) {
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

// ShowsElapsed reports whether [Terminal.ShowElapsed] is running.
func (t *Terminal) ShowsElapsed() bool { return t.status.timed.Load() }

func (t *Terminal) repeatStatus(elapsed time.Duration) {
	t.status.mu.Lock()
	defer t.status.mu.Unlock()
	if t.status.text == "" {
		return // the caller may be printing
	}
	t.status.elapsed = fmt.Sprintf("[%.0f s] ", elapsed.Seconds())
	if line := t.status.elapsed + t.status.text; t.IsScreen {
		t.drawStatus(line)
	} else {
		fmt.Fprintln(t.Stderr, line)
	}
}
