package main

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/internal/wholewire"
)

// A fatal is a finding that ends a scenario.
type fatal wallet.Finding

func (f *fatal) Error() string { return f.Detail }

// judge opens the client's site, plays a scenario, and returns the result without a trace.
func (c *client) judge(scenario wallet.Scenario, script func(*client) string) wallet.Result {
	c.begin(wholelab.Trial, "")
	c.site.open()
	success := script(c)

	stopped := c.explainStop()
	if f, ok := errors.AsType[*fatal](stopped); ok {
		c.ledger.add(wallet.Finding(*f))
	}
	c.trace.close()

	result := wallet.Result{Scenario: scenario, Findings: c.ledger.list(), Money: c.ledger.money()}
	switch {
	case result.Outcome() == labproc.Failed: // a finding stands, whatever happened after it
	case stopped != nil:
		result.Unjudged = stopped.Error()
	default:
		result.Success = success
	}
	return result
}

// explainStop returns why the scenario has ended early, or nil. The error is a [*fatal] if the learner's code is to blame.
func (c *client) explainStop() error {
	if !errors.Is(c.err, errCutShort) {
		return c.err
	}

	c.catchUp()
	if aborted := c.record.Events.Of(wholewire.Aborted).Last(); aborted.Member != "" {
		return fmt.Errorf("%s could not join: %s", aborted.Member, aborted.Error)
	}
	if c.ended == "" {
		return errors.New(c.record.Brief)
	}
	c.trace.add(time.Now(), trace.Event{Lane: c.ended, Kind: trace.Kill, Text: "stops"})
	return explainEnd(c.ended, c.live[c.ended].End())
}

// explainEnd returns a [*fatal] if the learner's code ended the named member, and otherwise a plain error.
func explainEnd(name string, end labproc.End) error {
	switch end.Cause {
	case labproc.Crashed:
		summary := "panics at " + path.Base(end.Place)
		return &fatal{Harm: wallet.Crashes, Summary: summary, Tasks: tasksAt(end.Place), Detail: end.DescribeCrash(name)}
	case labproc.FailedOutside:
		return fmt.Errorf("%s failed outside your code with %.200q", name, end.Report)
	case labproc.Signaled:
		return fmt.Errorf("something other than the lab ended %s (%s)", name, end.Status)
	case labproc.Exited:
	}
	return &fatal{
		Harm: wallet.Crashes, Summary: "exits", Tasks: loggedBy(end.LastLine),
		Detail: fmt.Sprintf("%s exited, and its last output was %.200q. Look for os.Exit or log.Fatal in your code.", name, end.LastLine),
	}
}

// explainHang returns the finding for an event of the kind [wholewire.Stuck].
func explainHang(e wholewire.Event) *fatal {
	symptom := "never returns"
	if e.Count > 0 {
		symptom = "keeps calling the store, and never returns"
	}
	return &fatal{
		Harm: wallet.Hangs, Summary: "hangs at " + path.Base(e.Text), Tasks: tasksAt(e.Text),
		Detail: fmt.Sprintf("%s %s on %s. It is at %s.", e.Function, symptom, e.Member, e.Text),
	}
}

// tasksAt returns the exercise that has a place, or nil.
func tasksAt(place string) []wallet.Task {
	if match := exercisePlace.FindStringSubmatch(place); match != nil {
		return []wallet.Task{{Exercise: "4." + match[1]}}
	}
	return nil
}

// loggedBy returns the exercise that wrote a line with package log, or nil if that is unknown.
func loggedBy(line string) []wallet.Task {
	file, _, _ := strings.Cut(line, ":")
	return map[string][]wallet.Task{
		"placement.go": {{Exercise: wallet.PlacementExercise}},
		"lease.go":     {{Exercise: wallet.LeaseExercise}},
		"wallet.go":    {{Exercise: wallet.WalletExercise}},
		"balance.go":   {{Exercise: wallet.MemberExercise}},
	}[file]
}

// replayLeases finds out when the learner's lease expires, given each member's heartbeats. This explains a
// verdict but never changes it, so a failure only leaves the leases out of the trace.
func (s sessionSite) replayLeases() {
	if s.err != nil && s.refusal == nil {
		return
	}
	s.err = nil
	for name, l := range s.trace.lanes {
		r := s.send(s.members[0], wholewire.Command{Verb: wholewire.Replay, History: l.heartbeats})
		s.receive(r)
		l.expiries = r.reply.Expiries
		s.trace.drawLease(name)
	}
}

// attribute decides whether the lease or the member that uses it has caused a stale read or a refusal.
func (s sessionSite) attribute(f *wallet.Finding) {
	blame := func(exercise, why string) {
		f.Tasks = append(f.Tasks, wallet.Task{Exercise: exercise})
		f.Detail += " " + why
	}
	r := map[wallet.Harm]*request{wallet.Stale: s.staleRead, wallet.Refuses: s.refusal}[f.Harm]
	if r == nil {
		return
	}
	valid, known := s.trace.lanes[r.to].leaseAt(r.reply.Clock)
	switch {
	case !known:
		f.Tasks = []wallet.Task{{Exercise: wallet.LeaseExercise}, {Exercise: wallet.MemberExercise}}
	case f.Harm == wallet.Refuses && valid:
		blame(wallet.MemberExercise, "Given those heartbeats, the lease would let the owner serve.")
	case f.Harm == wallet.Refuses:
		blame(wallet.LeaseExercise, "Even with those heartbeats, the lease doesn't let the owner serve.")
	case slices.Contains(s.members, r.to):
		blame(wallet.MemberExercise, "Both have the same view, in which only one is the owner.")
	case s.options.Without == wallet.Lease:
		blame(wallet.MemberExercise, "Without a lease, nothing stops it.")
	case !valid:
		blame(wallet.MemberExercise, "Its lease should have stopped it by then.")
	default:
		blame(wallet.LeaseExercise, "Its lease is valid after the takeover.")
		if !r.reply.Leased {
			blame(wallet.MemberExercise, "The member doesn't follow the lease, either.")
		}
	}
}
