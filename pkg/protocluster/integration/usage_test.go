//go:build integration

package integration_test

import (
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// usage is a sample of cumulative CPU time, read from /proc.
type usage struct {
	at   time.Time
	all  time.Duration // used by the whole machine
	ours time.Duration // used by the nodes and the test
}

// clockTick is the unit of CPU time in /proc, on every architecture.
const clockTick = 10 * time.Millisecond

// usage returns the CPU time used so far. Two samples are comparable only if no node
// exited between them.
func (f *testCluster) usage() usage {
	u := usage{at: time.Now()}
	if fields := statFields("/proc/stat"); len(fields) > 8 {
		u.all = ticks(fields[1], fields[2], fields[3], fields[6], fields[7]) // user, nice, system, interrupts
	}
	pids := []int{os.Getpid()}
	for _, p := range f.nodes() {
		pids = append(pids, p.Pid())
	}
	for _, pid := range pids {
		fields := statFields(fmt.Sprintf("/proc/%d/stat", pid))
		if len(fields) > 15 {
			u.ours += ticks(fields[13], fields[14])
		}
	}
	return u
}

// others returns the share of the machine's CPU that unrelated processes have used since
// before.
func (u usage) others(before usage) float64 {
	spent := (u.all - before.all) - (u.ours - before.ours)
	return max(0, spent.Seconds()) / (u.at.Sub(before.at).Seconds() * float64(runtime.NumCPU()))
}

// statFields splits the first line of file into fields. It assumes that the test binary's
// name contains no spaces.
func statFields(file string) []string {
	text, _ := os.ReadFile(file)
	line, _, _ := strings.Cut(string(text), "\n")
	return strings.Fields(line)
}

func ticks(fields ...string) (sum time.Duration) {
	for _, field := range fields {
		n, _ := strconv.ParseInt(field, 10, 64)
		sum += time.Duration(n) * clockTick
	}
	return sum
}
