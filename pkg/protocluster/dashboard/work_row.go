package dashboard

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/delivery"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// stuckThreshold is how long a call must have been running or failing, or a queue stalled, to be pointed out.
const stuckThreshold = 5 * time.Minute

type workRow struct {
	Kind      string               `json:"kind"`
	Method    string               `json:"method"`
	Calls     map[string]workTally `json:"calls"`     // by status; it omits those without calls
	Estimated bool                 `json:"estimated"` // the larger counts come from a sample
	Paused    bool                 `json:"paused"`

	Remaining float64 `json:"remainingSeconds,omitempty"` // until the calls that wait for the limit are done
	Stalled   float64 `json:"stalledSeconds,omitempty"`   // for how much longer than usual no queued call has started
	Failing   float64 `json:"failingSeconds,omitempty"`   // the longest time that a call has been failing
	Error     string  `json:"error,omitempty"`            // of that call, or else of a parked one
	Longest   string  `json:"longestRunning,omitempty"`   // the identity whose call has been running the longest
	LongestID string  `json:"longestRunningId,omitempty"` // the ID of that call

	Groups []workGroup `json:"groups,omitempty"` // those with the most waiting calls
}

type workGroup struct {
	Name    string `json:"name"`
	Waiting int    `json:"waiting"`
}

type workTally struct {
	Count  int     `json:"count"`
	Oldest float64 `json:"oldestSeconds"`
}

func newWorkRow(w *inspect.MethodWork) workRow {
	r := workRow{Kind: field(w.Kind), Method: field(w.Method), Calls: make(map[string]workTally), Estimated: w.Estimated, Paused: w.Paused,
		Remaining: w.Remaining.Seconds(), Stalled: w.Stalled.Seconds(), Failing: w.FailingFor.Seconds(), Error: field(w.Error)}
	if w.Receiver != "" {
		r.Longest, r.LongestID = field(w.Kind+"/"+w.Receiver), field(w.Longest)
	}
	for _, g := range w.Groups {
		r.Groups = append(r.Groups, workGroup{field(g.Name), g.Waiting})
	}
	for status, t := range w.ByStatus {
		if t.Count > 0 {
			r.Calls[delivery.Status(status).String()] = workTally{t.Count, t.Oldest.Seconds()}
		}
	}
	return r
}

func (r *workRow) name() string { return strings.TrimSuffix(r.Kind+"."+r.Method, ".") }

func (r *workRow) tally(s delivery.Status) workTally { return r.Calls[s.String()] }

func (r *workRow) isStalled() bool { return r.Stalled >= stuckThreshold.Seconds() }

// count formats a number of calls. An estimate has two significant digits, and a small one is only what has been seen.
func (r *workRow) count(n int) string {
	switch exact := strings.TrimSpace(number(n, "", "")); {
	case !r.Estimated:
		return exact
	case n < 500:
		return exact + "+"
	}
	unit := 1
	for n/unit >= 100 {
		unit *= 10
	}
	return "~" + strings.TrimSpace(number((n+unit/2)/unit*unit, "", ""))
}

// findings returns what an operator should know about r, most serious first. Unless detailed is true, they name no identity or error.
func (r *workRow) findings(detailed bool) (all []finding) {
	detail := func(text string) string {
		if !detailed {
			return ""
		}
		return text
	}
	running, queued := r.tally(delivery.Running), r.tally(delivery.Queued)
	long, longest := running.Oldest >= stuckThreshold.Seconds(), "; the longest is call "+r.LongestID+" to "+r.Longest
	switch {
	case r.isStalled() && long:
		all = append(all, finding{Problem: true, See: detail(r.Longest), Text: fmt.Sprintf(
			"The queue of %s has stopped for %s, behind %s for up to %s%s", r.name(), span(r.Stalled),
			number(running.Count, "call that has been running", "calls that have been running"), span(running.Oldest), detail(longest))})
	case r.isStalled():
		all = append(all, finding{Problem: true, Text: fmt.Sprintf("The queue of %s has stopped for %s", r.name(), span(r.Stalled))})
	case long && detailed:
		all = append(all, finding{See: r.Longest,
			Text: fmt.Sprintf("A call of %s has been running for %s%s", r.name(), span(running.Oldest), longest)})
	}
	if r.Failing >= stuckThreshold.Seconds() {
		all = append(all, finding{Problem: true,
			Text: fmt.Sprintf("Calls of %s have been failing for up to %s%s", r.name(), span(r.Failing), detail(": "+r.Error))})
	}
	if parked := r.tally(delivery.Parked); parked.Count > 0 && detailed {
		all = append(all, finding{Problem: true, Text: fmt.Sprintf("%s has parked calls, which wait for an operator", r.name())})
	}
	if r.Remaining >= stuckThreshold.Seconds() && !r.isStalled() {
		all = append(all, finding{Text: fmt.Sprintf("%s calls of %s wait for its limit, and need about %s",
			r.count(queued.Count+r.tally(delivery.Behind).Count), r.name(), span(r.Remaining))})
	}
	return all
}

// summarizeWork returns the first problem and the first backlog in a census, for the verdict. Either may be empty.
func summarizeWork(work []inspect.MethodWork) (problem, backlog string) {
	for i := range work {
		r := newWorkRow(&work[i])
		for _, f := range r.findings(false) {
			if f.Problem {
				problem = cmp.Or(problem, f.Text)
			} else {
				backlog = cmp.Or(backlog, f.Text)
			}
		}
	}
	return problem, backlog
}
