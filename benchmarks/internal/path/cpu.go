package path

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// measuresCPU reports whether cpuTime works on this system.
const measuresCPU = runtime.GOOS == "linux"

// tick is the unit of the times in /proc, which is the same on every architecture that Go supports.
const tick = 10 * time.Millisecond

// cpuTime returns the processor time that a process and its children have used, including those that have exited.
func cpuTime(pid int) (time.Duration, error) {
	for {
		before, err := readStat(strconv.Itoa(pid))
		if err != nil {
			return 0, err
		}
		entries, err := os.ReadDir("/proc")
		if err != nil {
			return 0, err
		}
		total := before.own + before.reaped
		for _, e := range entries {
			if s, err := readStat(e.Name()); err == nil && s.parent == pid { // other entries fail, as do exited processes
				total += s.own + s.reaped
			}
		}
		if after, err := readStat(strconv.Itoa(pid)); err != nil || after.reaped == before.reaped { // else a child may be missing
			return total, err
		}
	}
}

// A stat is part of /proc/PID/stat; see proc_pid_stat(5).
type stat struct {
	parent      int
	own, reaped time.Duration // used by the process, and by the children that it has waited for
	resident    int64         // bytes
}

func readStat(pid string) (stat, error) {
	text, err := os.ReadFile("/proc/" + pid + "/stat")
	if err != nil {
		return stat{}, err
	}
	_, afterName, _ := bytes.CutLast(text, []byte(")")) // the second field may contain spaces
	fields := strings.Fields(string(afterName))
	const first, parent, user, system, childUser, childSystem, rss = 3, 4, 14, 15, 16, 17, 24
	if len(fields) <= rss-first {
		return stat{}, fmt.Errorf("path: /proc/%s/stat has too few fields", pid)
	}
	number := func(field int) int64 { return leadingNumber([]byte(fields[field-first])) }
	return stat{
		parent:   int(number(parent)),
		own:      time.Duration(number(user)+number(system)) * tick,
		reaped:   time.Duration(number(childUser)+number(childSystem)) * tick,
		resident: number(rss) * int64(os.Getpagesize()),
	}, nil
}
