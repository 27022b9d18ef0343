package membership

import (
	"errors"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// pidScope identifies the current boot of this machine, and this process's PID and time
// namespaces.
func pidScope() string {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil || len(boot) < 32 {
		return ""
	}
	pids, err := os.Readlink("/proc/self/ns/pid")
	if err != nil {
		return ""
	}
	times, err := os.Readlink("/proc/self/ns/time")
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // time namespaces were added in Linux 5.6
		return ""
	}
	if self, ok := statOf("self"); !ok || self.pid != os.Getpid() {
		return "" // /proc belongs to another namespace
	}
	return digest(string(boot), pids, times)
}

// startTime returns a process's start time in the kernel's format, or "" if it is
// unavailable.
func startTime(pid int) string {
	s, _ := statOf(strconv.Itoa(pid))
	return s.start
}

// hasExited reports whether the process with the given PID and start time has exited. A
// zombie counts as exited if none of its threads remain.
func hasExited(pid int, start string) bool {
	if errors.Is(unix.Kill(pid, 0), unix.ESRCH) { // kill also sees processes that /proc hides
		return true
	}
	s, ok := statOf(strconv.Itoa(pid))
	return ok && (s.start != start || (s.state == "Z" || s.state == "X") && s.threads <= 1)
}

// stat holds selected fields from proc_pid_stat(5).
type stat struct {
	pid     int
	state   string
	threads int
	start   string
}

func statOf(process string) (stat, bool) {
	line, err := os.ReadFile("/proc/" + process + "/stat")
	if err != nil {
		return stat{}, false
	}
	number, _, _ := strings.Cut(string(line), " ")
	_, afterName, _ := strings.CutLast(string(line), ")") // the command name may contain any character
	fields := strings.Fields(afterName)                   // fields 3 and up
	if len(fields) < 20 {
		return stat{}, false
	}
	pid, err := strconv.Atoi(number)
	threads, err2 := strconv.Atoi(fields[17])
	return stat{pid: pid, state: fields[0], threads: threads, start: fields[19]}, errors.Join(err, err2) == nil
}
