package hang

import (
	"fmt"
	"os"
	"runtime/debug"
	"sync/atomic"
	"time"
)

// LimitVariable is the environment variable that starts the watchdog. Its value is the limit for a
// test that makes no [Progress], such as "20s".
const LimitVariable = "WORKSHOP_LIMIT"

// Message is the start of the watchdog's panic message. It continues with "blocked" or "busy".
const Message = "test hung: "

// progress counts the calls of Progress. Like the watchdog, it belongs to the whole process.
var progress atomic.Int64 //nolint:gochecknoglobals // one watchdog per process

// Progress restarts the watchdog's limit. Call it when a test or a seed starts.
func Progress() { progress.Add(1) }

func init() { //nolint:gochecknoinits // covers every test, and starts the goroutine outside any bubble
	if limit, err := time.ParseDuration(os.Getenv(LimitVariable)); err == nil {
		go watchdog(limit)
	}
}

// watchdog panics with the stacks of all goroutines once limit is spent without progress.
func watchdog(limit time.Duration) {
	c, seen := newClock(), int64(0)
	for c.spent() < limit {
		c.tick(nil)
		if now := progress.Load(); now != seen {
			c.Usage, seen = Usage{}, now
		}
	}
	state := "busy"
	if c.Blocked > c.Busy {
		state = "blocked"
	}
	debug.SetTraceback("all")
	panic(fmt.Sprintf("%s%s for %v", Message, state, limit)) //nolint:forbidigo // the only way to stop a test that hangs
}
