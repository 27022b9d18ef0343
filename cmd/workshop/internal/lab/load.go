package lab

import (
	"cmp"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
)

// overloadNote returns a line to append to a message about an outage, pointing out that
// this machine is overloaded and the cluster may be fine. It returns "" if the load is
// normal or unknown.
func (l *Lab) overloadNote() string {
	text, err := os.ReadFile(cmp.Or(l.LoadFile, "/proc/loadavg"))
	if err != nil {
		return ""
	}
	return loadNote(string(text), runtime.NumCPU())
}

// loadNote implements overloadNote, using the one-minute load average from /proc/loadavg.
func loadNote(loadavg string, processors int) string {
	minute, _, _ := strings.Cut(loadavg, " ")
	load, err := strconv.ParseFloat(minute, 64)
	if err != nil || load < 3*float64(processors) {
		return ""
	}
	return fmt.Sprintf("\nthis machine is overloaded, which may be the cause (load average %.0f on %d CPUs)\nstop "+
		"other programs and play the scenario again", load, processors)
}
