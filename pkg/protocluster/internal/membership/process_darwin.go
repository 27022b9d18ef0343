package membership

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// pidScope identifies the current boot of this machine.
func pidScope() string {
	boot, err := unix.Sysctl("kern.bootsessionuuid")
	if err != nil || boot == "" {
		return ""
	}
	return digest(boot)
}

// startTime returns a process's start time, or "" if it is unavailable.
func startTime(pid int) string {
	p, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	if err != nil || int(p.Proc.P_pid) != pid {
		return ""
	}
	return fmt.Sprintf("%d.%06d", p.Proc.P_starttime.Sec, p.Proc.P_starttime.Usec)
}

// hasExited reports whether the process with the given PID and start time has exited.
func hasExited(pid int, start string) bool {
	if errors.Is(unix.Kill(pid, 0), unix.ESRCH) {
		return true
	}
	now := startTime(pid)
	return now != "" && now != start
}
