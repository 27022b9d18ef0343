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

// deadlockLimit is how long the process must be blocked before the watchdog looks for a deadlock.
const deadlockLimit = 20 * interval

// progress counts the calls of Progress. Like the watchdog, it belongs to the whole process.
var progress atomic.Int64 //nolint:gochecknoglobals // one watchdog per process

// Progress restarts the watchdog's limit. Call it when a test or a seed starts.
func Progress() { progress.Add(1) }

func init() { //nolint:gochecknoinits // covers every test, and starts the goroutine outside any bubble
	if limit, err := time.ParseDuration(os.Getenv(LimitVariable)); err == nil {
		go watchdog(limit)
	}
}

// watchdog panics with the stacks of all goroutines once limit is spent without progress, or sooner
// if the test is deadlocked.
func watchdog(limit time.Duration) {
	c, seen := newClock(), int64(0)
	for c.spent() < limit {
		blockedBefore := c.Blocked
		c.tick(nil)
		if c.Blocked > blockedBefore && c.Blocked%deadlockLimit == 0 && progress.Load() == seen && deadlocked() {
			crash("blocked", c.Blocked)
		}
		if now := progress.Load(); now != seen {
			c.Usage, seen = Usage{}, now
		}
	}
	state := "busy"
	if c.Blocked > c.Busy {
		state = "blocked"
	}
	crash(state, limit)
}

// deadlocked reports whether the current test is waiting for a mutex that nothing can unlock. That is so
// in a bubble whose goroutines are all blocked, because its clock can't advance.
func deadlocked() bool {
	snapshot := Snapshot()
	return blocked(snapshot) && Examine(snapshot, everything).urgent
}

func everything(string) bool { return true }

// crash ends the process. The workshop command shows the line that starts with "mutex: " or "channel: ".
func crash(state string, after time.Duration) {
	text := fmt.Sprintf("%s%s for %v", Message, state, after)
	if f := Examine(Snapshot(), everything); f.channel {
		text += "\nchannel: " + f.Evidence
	} else if f.Cause != NoMutex && f.Cause != Contended {
		text += "\nmutex: " + f.Evidence
	}
	debug.SetTraceback("all")
	panic(text) //nolint:forbidigo // the only way to stop a test that hangs
}
