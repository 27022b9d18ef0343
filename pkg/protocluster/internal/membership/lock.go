package membership

import (
	"crypto/rand"
	"log/slog"
	"os"
	"strings"
)

// lockVariable names a directory that only one member process uses at a time.
const lockVariable = "PROTOCLUSTER_LOCK_DIR"

// lockHolder implements Processes for a process that holds an exclusive lock until it exits.
// Every other process that held the same lock has therefore exited. Unlike a PID, this proof
// survives the restart of a container.
type lockHolder struct {
	Processes // inspects the processes that are named by their PID

	prefix, self string
}

// withLock adds proof by lock to machine, if lockVariable is set.
func withLock(machine Processes, logger *slog.Logger) Processes {
	dir := os.Getenv(lockVariable)
	if dir == "" {
		return machine
	}
	lock, err := lockUntilExit(dir)
	if err != nil {
		logger.Warn("membership: failed to lock "+lockVariable+", so recovery after a crash may be slower; give each "+
			"member its own directory on a local disk", "dir", dir, "error", err)
		return machine
	}
	prefix := "lock:" + lock + "/"
	return lockHolder{machine, prefix, prefix + rand.Text()}
}

func (h lockHolder) Process() string { return h.self }

func (h lockHolder) Ended(process string) bool {
	return process != h.self && strings.HasPrefix(process, h.prefix) || h.Processes.Ended(process)
}
