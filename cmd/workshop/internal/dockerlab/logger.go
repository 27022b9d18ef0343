package dockerlab

import (
	"cmp"
	"sync"
	"time"
)

// Logger prints the lab's progress messages. Its methods are safe for concurrent use.
type Logger struct {
	Interval time.Duration // between reports on a slow step; 0 means 10 s

	mu   sync.Mutex // serializes calls to logf
	logf func(format string, args ...any)
}

// Printf prints one line.
func (lg *Logger) Printf(format string, args ...any) {
	lg.mu.Lock()
	defer lg.mu.Unlock()
	lg.logf(format, args...)
}

// PrintNotice prints text as one line, for a build that downloads modules.
func (lg *Logger) PrintNotice(text string) { lg.Printf("%s", text) }

// progress prints status and the elapsed time periodically, until stop is called.
func (lg *Logger) progress(status func() string) (stop func()) {
	began, next, done := time.Now(), time.NewTicker(cmp.Or(lg.Interval, 10*time.Second)), make(chan struct{})
	var printing sync.WaitGroup
	printing.Go(func() {
		for {
			select {
			case <-next.C:
				lg.Printf("  %3.0f s: %s", time.Since(began).Seconds(), status())
			case <-done:
				return
			}
		}
	})
	return func() {
		next.Stop()
		close(done)
		printing.Wait()
	}
}
