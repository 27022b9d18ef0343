package dockerlab

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// fewUsers is a number of users that a small machine can serve.
const fewUsers = 200

// load returns a description of this machine's load if it is overloaded, and "" if the load is
// normal or unknown.
func (l *Lab) load() string {
	text, err := os.ReadFile(cmp.Or(l.LoadFile, "/proc/loadavg"))
	if err != nil {
		return ""
	}
	return excessLoad(string(text), runtime.NumCPU())
}

// excessLoad implements load, using the one-minute load average from /proc/loadavg.
func excessLoad(loadavg string, processors int) string {
	minute, _, _ := strings.Cut(loadavg, " ")
	load, err := strconv.ParseFloat(minute, 64)
	if err != nil || load < 3*float64(processors) {
		return ""
	}
	return fmt.Sprintf("load average %.0f on %d CPUs", load, processors)
}

// loadDuring is like load, but also considers the load at the time of each action.
func (l *Lab) loadDuring(actions []Action) string {
	if i := slices.IndexFunc(actions, func(a Action) bool { return a.Load != "" }); i >= 0 {
		return actions[i].Load
	}
	return l.load()
}

// warnOfOverload suggests a lighter lab if this machine is overloaded, unless ctx is done.
func (l *Lab) warnOfOverload(ctx context.Context) {
	if load := l.load(); load != "" && ctx.Err() == nil {
		l.Log.Printf("this machine is overloaded (%s), which can distort the lab; %s", load, l.advice.relief(0))
	}
}

// overloadNote returns lines to append to a message about an outage, pointing out that
// this machine is overloaded and the cluster may be fine. It returns "" if load is "".
func overloadNote(load, relief string) string {
	if load == "" {
		return ""
	}
	return fmt.Sprintf("\nthis machine is overloaded, which may be the cause (%s)\n%s", load, relief)
}

// timeoutNote is like overloadNote, for an error from [Lab.Report]. It returns "" unless err is a timeout. It goes by the text,
// because the timeout may be that of a program in the client's container.
func timeoutNote(err error, relief string) string {
	if !strings.Contains(err.Error(), context.DeadlineExceeded.Error()) {
		return ""
	}
	return "\nthe lab did not respond in time, and this machine may be too busy\n" + relief
}
