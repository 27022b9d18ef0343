package automanaged

import (
	"bytes"
	"log"
	"log/slog"
	"sync/atomic"
)

// A logWriter forwards memberlist's log lines to slog. Warnings and errors are logged as
// warnings, and everything else at debug level. After close it discards lines, because
// some of memberlist's timers fire after shutdown.
type logWriter struct {
	log    *slog.Logger
	closed atomic.Bool
}

func (j *logWriter) logger() *log.Logger { return log.New(j, "", 0) }

// Write implements [io.Writer] for lines such as "[WARN] memberlist: text".
func (j *logWriter) Write(line []byte) (int, error) {
	if j.closed.Load() {
		return len(line), nil
	}
	text, write := bytes.TrimSpace(line), j.log.Debug
	if level, rest, ok := bytes.Cut(text, []byte("] ")); ok && level[0] == '[' {
		text = bytes.TrimPrefix(rest, []byte("memberlist: "))
		switch string(level[1:]) {
		case "WARN", "ERR", "ERROR":
			write = j.log.Warn
		}
	}
	write("memberlist: " + string(text))
	return len(line), nil
}

func (j *logWriter) close() { j.closed.Store(true) }
