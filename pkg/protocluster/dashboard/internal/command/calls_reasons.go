package command

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/queuestats"
)

// This file determines why outbox messages wait.

// maxReceivers is the number of receivers whose members are asked why their messages wait.
const maxReceivers = 10

// storedReason returns why m waits, as far as the database shows.
func (m *messageRow) storedReason(now time.Time) (messageStatus, string) {
	e := &m.entry
	if onlyPaused := e.Call.Status == callstatus.Queued || !e.Call.HasSaved() && m.isDue(now); e.Paused && onlyPaused {
		return paused, "an operator has paused its method or its receiver's kind" + m.lastFailure()
	}
	late := now.Sub(e.Due) >= survey.LateThreshold
	switch e.Call.Status {
	case callstatus.Delayed:
		return delayed, "it was posted with a delay"
	case callstatus.Blocked:
		return held, "it must follow call " + e.Behind + ", which is failing, parked, queued or unfinished"
	case callstatus.Queued:
		return queued, "it has waited " + display.Span(now.Sub(e.Call.Row().Queued).Seconds()) +
			" for its turn, because its method has a limit or was paused" + m.lastFailure()
	case callstatus.Running:
		if late {
			return overdue, "it was due " + display.Relative(e.Due, now) + "; its handler has begun, and has not finished"
		}
		return waiting, "its handler has begun, and has not finished"
	case callstatus.Failing:
		return failing, fmt.Sprintf("it failed %s, and %s: %s", display.Number(m.Attempts, "time", "times"), m.nextAttempt(now), m.Error)
	case callstatus.Suspect:
		if crashes := e.Call.Row().Crashes - 1; crashes > 0 { // the latest attempt is counted in advance
			return failing, fmt.Sprintf("it met %s in a row, and %s: %s",
				display.Number(crashes, "crash", "crashes"), m.nextAttempt(now), m.Error)
		}
		return waiting, m.Error
	case callstatus.Parked:
		return parked, fmt.Sprintf("it failed %s, and waits for an operator: %s", display.Number(m.Attempts, "time", "times"), m.Error)
	case callstatus.Ready:
	}
	switch {
	case e.Call.Retried:
		return retried, "an operator has retried it, and it is ready to be delivered"
	case late:
		return overdue, "it was due " + display.Relative(e.Due, now) + ", and has not been handled"
	}
	return waiting, "it is ready to be delivered"
}

// isDue reports whether the time for the next attempt at m has come.
func (m *messageRow) isDue(now time.Time) bool {
	return m.entry.Call.Status != callstatus.Parked && !m.entry.Call.Row().Wake.After(now)
}

// nextAttempt says when m is retried.
func (m *messageRow) nextAttempt(now time.Time) string {
	switch {
	case m.entry.Paused:
		return "is not retried before its pause has ended"
	case m.isDue(now):
		return "is due to be retried" + m.policyEnd(now)
	}
	return "is retried " + display.Relative(m.entry.Call.Row().Wake, now) + m.policyEnd(now)
}

// lastFailure returns a remark on the error of a call that now waits for another reason, or "" if it has none.
func (m *messageRow) lastFailure() string {
	switch {
	case m.entry.Call.Row().Crashes > 0: // it may not have failed
		return "; " + m.Error
	case m.Attempts == 0:
		return ""
	}
	return "; its last attempt failed: " + m.Error
}

// explainWaits replaces the reasons of the messages whose receivers cannot take them.
func (c *Commands) explainWaits(ctx context.Context, now *survey.Snapshot, lists ...*messageList) {
	ctx, cancel := context.WithTimeout(ctx, survey.Timeout)
	defer cancel()
	var wg sync.WaitGroup
	for to, messages := range c.askable(lists) {
		wg.Go(func() {
			receiver := now.Find(ctx, cluster.Identity(to))
			if why, cause := obstacle(to, receiver); why != "" {
				for _, m := range messages {
					m.block(why)
					m.cause = cause
				}
			}
			doing := receiver.Activity()
			explainContinuations(messages, doing.Waits)
			for _, m := range messages {
				if slices.Contains(doing.Consumed, m.entry.ID) {
					m.block("it has been handled, but the receiver's kind is Manual, and the receiver has not called state.Save since")
				}
			}
		})
	}
	wg.Wait()
	c.explainRunning(ctx, lists)
}

// explainRunning replaces the statuses of the messages that a member is running, and the reasons of those that must follow them.
func (c *Commands) explainRunning(ctx context.Context, lists []*messageList) {
	kinds := make(map[string]bool)
	for _, list := range lists {
		for i := range list.Messages {
			kinds[list.Messages[i].entry.To.Kind] = true
		}
	}
	reports := queuestats.Ask(ctx, c.reporter.Node(), slices.Collect(maps.Keys(kinds))...)
	for _, list := range lists {
		for i := range list.Messages {
			m := &list.Messages[i]
			attempts := reports[m.entry.To.Kind].Running
			if a, ok := attempts[callstatus.OriginalID(m.entry.ID)]; ok {
				m.run(a.For)
			} else if _, ok := attempts[m.entry.Behind]; ok && m.Status == held {
				m.Reason = "it must follow call " + m.entry.Behind + ", which is running"
			}
		}
	}
}

// askable returns the messages of up to maxReceivers receivers, and prefers those for which no error is known.
// It blocks the messages to kinds that no member hosts.
func (c *Commands) askable(lists []*messageList) map[inspect.Identity][]*messageRow {
	ready := make(map[inspect.Identity][]*messageRow)
	add := func(m *messageRow) bool {
		fits := len(ready) < maxReceivers || ready[m.entry.To] != nil
		if fits {
			ready[m.entry.To] = append(ready[m.entry.To], m)
		}
		return fits
	}
	var failed []*messageRow
	for _, list := range lists {
		for i := range list.Messages {
			switch m := &list.Messages[i]; {
			case m.Status == parked:
			case !c.reporter.IsHosted(m.entry.To.Kind):
				m.block("no member hosts kind " + display.Shorten(m.entry.To.Kind))
			case m.Status == held, m.Status == delayed, m.Status == paused, m.Status == queued:
			case m.Status == failing && !m.isDue(time.Now()):
			case m.Status == failing:
				failed = append(failed, m)
			case !add(m):
				m.Reason, list.unasked = m.Reason+"; inspect its receiver for more", true
			}
		}
	}
	for _, m := range failed {
		add(m)
	}
	for _, messages := range ready {
		slices.SortStableFunc(messages, func(a, b *messageRow) int { return cmp.Compare(a.entry.Position, b.entry.Position) })
	}
	return ready
}

// block replaces the reason that m waits.
func (m *messageRow) block(why string) {
	m.Status, m.Reason, m.cause = blocked, why+m.earlierAttempts(), why
}

// run records that an attempt at m has been running for d.
func (m *messageRow) run(d time.Duration) {
	m.slow = m.Status == blocked || d >= survey.LateThreshold
	m.Status, m.Reason = running, "its handler has been running for "+display.Elapsed(d.Seconds())
	if m.awaits {
		m.Reason += ", and is waiting for a continuation"
	}
	m.Reason += m.earlierAttempts()
	m.RunningFor, m.Retryable, m.cause = d.Seconds(), false, m.entry.To.Kind+" "+m.Method
}

// earlierAttempts returns a remark on the failed attempts at m, or "" if there are none.
func (m *messageRow) earlierAttempts() string {
	call, now := m.entry.Call, time.Now()
	switch {
	case m.Attempts == 0:
		return ""
	case call.Status == callstatus.Queued:
		return m.lastFailure()
	}
	return fmt.Sprintf("; attempt %d was due %s%s, and the last one failed: %s",
		m.Attempts+1, display.Relative(call.Row().Wake, now), m.policyEnd(now), m.Error)
}

// policyEnd returns a remark on when m will be parked, or "" if it has no retry policy.
func (m *messageRow) policyEnd(now time.Time) string {
	switch {
	case m.RetriedUntil.IsZero():
		return ""
	case m.RetriedUntil.Before(now):
		return " (its retry policy has ended, so that attempt is the last)"
	}
	return " (its retry policy ends " + display.Relative(m.RetriedUntil, now) + ")"
}

// causeOf removes the name of the receiver from an error, so that the same error of different receivers is one cause.
func causeOf(err, receiver string) string { return strings.ReplaceAll(err, receiver, "") }

// obstacle returns what keeps a receiver from taking its messages, or "". The cause omits its name and any times.
func obstacle(to inspect.Identity, receiver *survey.IdentityReport) (why, cause string) {
	switch now, f := receiver.Activity(), receiver.Failure; {
	case f != nil && f.Times == 0:
		return "the receiver " + f.Verb() + ": " + f.Describe(time.Now()), to.Kind + " " + f.Verb()
	case f != nil:
		why = "the receiver can't start: " + f.Error
		return why, causeOf(why, display.Field(to.String()))
	case now.Saving > 0:
		return "the receiver has been waiting for the database to save for " + display.Elapsed(now.Saving.Seconds()), "saving"
	case now.Running > 0:
		return fmt.Sprintf("the receiver has been running %s for %s", now.Method, display.Elapsed(now.Running.Seconds())),
			"running " + now.Method
	}
	return "", ""
}

// explainContinuations sets the reasons of the messages to one receiver that wait for a continuation, and
// of those that must follow them.
func explainContinuations(messages []*messageRow, waits []*dashboardpb.Wait) {
	unfinished := make(map[inspect.Identity]*inspect.Entry) // by sender
	for _, m := range messages {
		e := &m.entry
		i := slices.IndexFunc(waits, func(w *dashboardpb.Wait) bool {
			return w.GetMessage() == e.ID || e.Call.HasSaved() && w.GetMessage() != "" && strings.HasPrefix(e.ID, w.GetMessage())
		})
		switch first := unfinished[e.From]; {
		case i >= 0:
			m.block("its handler has been waiting for a continuation for " + display.Elapsed(time.Duration(waits[i].GetAge()).Seconds()))
			m.cause, m.awaits = "a continuation", true
			if !e.Delayed {
				unfinished[e.From] = e
			}
		case first != nil && !e.Delayed && e.Position > first.Position:
			m.Status, m.Reason = held, "it must follow call "+first.ID+", which is unfinished"
		}
	}
}
