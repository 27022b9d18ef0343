// Package work finds the problems in a census of calls (row.go), and of projections and indexes (derived.go). The work command shows
// all of them, and a reporter sends the first for the health summary.
package work

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/document"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// stuckThreshold is how long a call must have been running or failing, or a queue stalled, to be pointed out.
const stuckThreshold = inspect.Patience

// A Row describes the posted and scheduled calls of one method. The page gets it as JSON, possibly from a member of the previous release.
type Row struct {
	Kind      string           `json:"kind"`
	Method    string           `json:"method"`
	Calls     map[string]Tally `json:"calls"`     // by status; it omits those without calls
	Estimated bool             `json:"estimated"` // the larger counts come from a sample
	Paused    bool             `json:"paused"`
	NoHost    bool             `json:"noHost,omitempty"`

	Remaining       float64 `json:"remainingSeconds,omitempty"` // until the calls that wait for the limit are done
	Stalled         float64 `json:"stalledSeconds,omitempty"`   // for how much longer than usual no queued call has started
	Failing         float64 `json:"failingSeconds,omitempty"`   // the longest time that a call has been failing
	Error           string  `json:"error,omitempty"`            // of that call, or else of a parked one
	LongestReceiver string  `json:"longestRunning,omitempty"`   // the identity whose call has been running the longest
	LongestID       string  `json:"longestRunningId,omitempty"` // the ID of that call

	Groups []Group `json:"groups,omitempty"` // those with the most waiting calls

	BlockedByFailure int     `json:"behindFailures,omitempty"` // calls that wait behind their sender's failed call
	Overrun          bool    `json:"overrun,omitempty"`        // a call has been running for far longer than usual
	ReceiverBusyFor  float64 `json:"ignoredSeconds,omitempty"` // the longest time that a call has had its turn without starting
	BusyReceiver     string  `json:"ignoredBy,omitempty"`      // its receiver
}

// A Group counts the waiting calls in one group of a method's limit.
type Group struct {
	Name    string `json:"name"`
	Waiting int    `json:"waiting"`
}

// A Tally counts the calls that have one status, and gives the age of the oldest.
type Tally struct {
	Count  int     `json:"count"`
	Oldest float64 `json:"oldestSeconds"`
}

// NewRow converts the census of one method.
func NewRow(w *inspect.MethodWork) Row {
	r := Row{Kind: display.Field(w.Kind), Method: display.Field(w.Method), Calls: make(map[string]Tally),
		Estimated: w.Estimated, Paused: w.Paused, NoHost: !w.Hosted, BlockedByFailure: w.BehindFailures, Overrun: w.Overrun() > 0,
		Remaining: w.Remaining.Seconds(), Stalled: w.Stalled.Seconds(), Failing: w.FailingFor.Seconds(), Error: display.Field(w.Error)}
	if w.Receiver != "" {
		r.LongestReceiver, r.LongestID = display.Field(w.Kind+"/"+w.Receiver), display.Field(w.Longest)
	}
	if w.Ignored > 0 {
		r.ReceiverBusyFor, r.BusyReceiver = w.Ignored.Seconds(), display.Field(w.Kind+"/"+w.IgnoredBy)
	}
	for _, g := range w.Groups {
		r.Groups = append(r.Groups, Group{display.Field(g.Name), g.Waiting})
	}
	for status, t := range w.ByStatus {
		if t.Count > 0 {
			r.Calls[callstatus.Status(status).String()] = Tally{t.Count, t.Oldest.Seconds()}
		}
	}
	return r
}

// Name returns the kind and the method, if there is one, joined by a dot.
func (r *Row) Name() string { return strings.TrimSuffix(r.Kind+"."+r.Method, ".") }

// Tally returns the tally of the calls with status s.
func (r *Row) Tally(s callstatus.Status) Tally { return r.Calls[s.String()] }

// waiting returns the number of calls that Remaining is about.
func (r *Row) waiting() int {
	return r.Tally(callstatus.Queued).Count + r.Tally(callstatus.Blocked).Count - r.BlockedByFailure
}

// IsStalled reports whether the method's queue has stopped for long enough to be pointed out.
func (r *Row) IsStalled() bool { return r.Stalled >= stuckThreshold.Seconds() }

// Count formats a number of calls. An estimate has two significant digits, and a small one is only what has been seen.
func (r *Row) Count(n int) string {
	const minEstimate = 500
	switch exact := strings.TrimSpace(display.Number(n, "", "")); {
	case !r.Estimated:
		return exact
	case n < minEstimate:
		return exact + "+"
	}
	unit := 1
	for n/unit >= 100 {
		unit *= 10
	}
	return "~" + strings.TrimSpace(display.Number((n+unit/2)/unit*unit, "", ""))
}

// Findings returns what an operator should know about r, most serious first. Unless detailed is true, they name no identity or error.
func (r *Row) Findings(detailed bool) (all []document.Finding) {
	ifDetailed := func(text string) string {
		if !detailed {
			return ""
		}
		return text
	}
	running := r.Tally(callstatus.Running)
	runsLong := running.Oldest >= stuckThreshold.Seconds()
	aboutLongest := "; the longest is call " + r.LongestID + " to " + r.LongestReceiver

	// A detailed report also mentions what is not yet a problem.
	hasWaitingCalls := r.Tally(callstatus.Queued).Count+r.Tally(callstatus.Ready).Count > 0
	mentionWaiting := r.IsStalled() || detailed && hasWaitingCalls
	mentionLongCall := r.Overrun || detailed && runsLong
	switch {
	case r.NoHost && mentionWaiting:
		all = append(all, document.Finding{Problem: true,
			Text: fmt.Sprintf("Calls of %s are waiting, and no member hosts its kind", r.Name())})
	case r.IsStalled() && runsLong:
		all = append(all, document.Finding{Problem: true, See: ifDetailed(r.LongestReceiver), Text: fmt.Sprintf(
			"The queue of %s has stopped for %s, behind %s for up to %s%s", r.Name(), display.Span(r.Stalled),
			display.Number(running.Count, "call that has been running", "calls that have been running"),
			display.Span(running.Oldest), ifDetailed(aboutLongest))})
	case r.IsStalled():
		all = append(all, document.Finding{Problem: true,
			Text: fmt.Sprintf("The queue of %s has stopped for %s", r.Name(), display.Span(r.Stalled))})
	case mentionLongCall:
		all = append(all, document.Finding{Problem: r.Overrun, See: ifDetailed(r.LongestReceiver),
			Text: fmt.Sprintf("A call of %s has been running for %s%s", r.Name(), display.Span(running.Oldest), ifDetailed(aboutLongest))})
	}
	if r.ReceiverBusyFor > 0 {
		all = append(all, document.Finding{Problem: true, See: ifDetailed(r.BusyReceiver), Text: fmt.Sprintf(
			"A call of %s has had its turn for %s, but its receiver%s is busy",
			r.Name(), display.Span(r.ReceiverBusyFor), ifDetailed(" "+r.BusyReceiver))})
	}
	if r.Failing >= stuckThreshold.Seconds() {
		all = append(all, document.Finding{Problem: true,
			Text: fmt.Sprintf("Calls of %s have been failing for up to %s%s", r.Name(), display.Span(r.Failing), ifDetailed(": "+r.Error))})
	}
	if parked := r.Tally(callstatus.Parked); parked.Count > 0 && detailed {
		all = append(all, document.Finding{Problem: true, Text: fmt.Sprintf("%s has parked calls, which wait for an operator", r.Name())})
	}
	if r.Remaining >= stuckThreshold.Seconds() && !r.IsStalled() {
		all = append(all, document.Finding{Text: fmt.Sprintf("%s calls of %s wait for its limit, and need about %s",
			r.Count(r.waiting()), r.Name(), display.Span(r.Remaining))})
	}
	return all
}

// Summarize returns the first problem and the first backlog in a census, for the health summary. Either may be empty.
func Summarize(methods []inspect.MethodWork, derived inspect.Derived) (problem, backlog string) {
	const detailed = false
	var all []document.Finding
	for i := range methods {
		r := NewRow(&methods[i])
		all = append(all, r.Findings(detailed)...)
	}
	for i := range derived.Projections {
		p := NewProjection(&derived.Projections[i])
		for _, f := range p.Findings(detailed) {
			f.Problem = derived.Projections[i].Overdue >= lagThreshold // otherwise it is a backlog that moves
			all = append(all, f)
		}
	}
	for i := range derived.Indexes {
		ix := NewIndex(&derived.Indexes[i])
		all = append(all, ix.Findings(detailed)...)
	}
	for _, f := range all {
		if f.Problem {
			problem = cmp.Or(problem, f.Text)
		} else {
			backlog = cmp.Or(backlog, f.Text)
		}
	}
	return problem, backlog
}
