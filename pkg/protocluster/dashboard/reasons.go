package dashboard

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// This file determines why outbox messages wait.

// maxReceivers is the number of receivers whose members are asked why their messages wait.
const maxReceivers = 10

// storedReason returns why m waits, as far as the database shows.
func (m *messageRow) storedReason(now time.Time) (messageStatus, string) {
	switch e := &m.entry; {
	case e.Wake.IsZero():
		return parked, fmt.Sprintf("it failed %s, and waits for an operator: %s", number(e.Attempts, "time", "times"), m.Error)
	case e.Behind != "":
		return held, "it must follow message " + e.Behind + ", which is failing, parked or unfinished"
	case e.Attempts > 0 && e.Error != "" && e.Wake.After(now):
		return failing, fmt.Sprintf("it failed %s, and is retried %s: %s",
			number(e.Attempts, "time", "times"), relative(e.Wake, now), m.Error)
	case e.Attempts > 0 && e.Error != "":
		return failing, fmt.Sprintf("it failed %s, and is due to be retried: %s", number(e.Attempts, "time", "times"), m.Error)
	case (e.Attempts > 0 || e.Unfinished) && now.Sub(e.Due) >= lateThreshold:
		return overdue, "it was due " + relative(e.Due, now) + "; its handler has begun, and has not finished"
	case e.Attempts > 0 || e.Unfinished:
		return waiting, "its handler has begun, and has not finished"
	case e.Wake.After(now):
		return delayed, "it was posted with a delay"
	case now.Sub(e.Due) >= lateThreshold:
		return overdue, "it was due " + relative(e.Due, now) + ", and has not been handled"
	}
	return waiting, "it is ready to be delivered"
}

// explainWaits replaces the reasons of the messages whose receivers cannot take them.
func (r *Reporter) explainWaits(ctx context.Context, now *snapshot, lists ...*messageList) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	ready := make(map[inspect.Identity][]*messageRow)
	for _, list := range lists {
		for i := range list.Messages {
			m := &list.Messages[i]
			switch to := m.entry.To; {
			case m.Status == parked:
			case !r.isHosted(to.Kind):
				m.block("no member hosts kind " + shorten(to.Kind))
			case m.Status == held, m.Status == delayed, m.Status == failing && m.entry.Wake.After(time.Now()):
			case len(ready) < maxReceivers || ready[to] != nil:
				ready[to] = append(ready[to], m)
			default:
				m.Reason, list.unasked = m.Reason+"; inspect its receiver for more", true
			}
		}
	}
	var wg sync.WaitGroup
	for to, messages := range ready {
		wg.Go(func() {
			receiver := now.find(ctx, cluster.Identity(to))
			if why := obstacle(receiver); why != "" {
				for _, m := range messages {
					m.block(why)
				}
			}
			doing := receiver.activity()
			explainContinuations(messages, doing.waits)
			for _, m := range messages {
				if slices.Contains(doing.consumed, m.entry.ID) {
					m.block("it has been handled, but the receiver's kind is Manual, and the receiver has not called state.Save since")
				}
			}
		})
	}
	wg.Wait()
}

func (m *messageRow) block(why string) { m.Status, m.Reason, m.cause = blocked, why, why }

// obstacle returns what keeps a receiver from taking its messages, or "".
func obstacle(receiver *sighting) string {
	switch now := receiver.activity(); {
	case receiver.failure != nil && receiver.failure.Times == 0:
		return "the receiver " + receiver.failure.verb() + ": " + receiver.failure.describe(time.Now())
	case receiver.failure != nil:
		return "the receiver can't start: " + receiver.failure.Error
	case now.saving > 0:
		return "the receiver has been waiting for the database to save for " + elapsed(now.saving.Seconds())
	case now.running > 0:
		return fmt.Sprintf("the receiver has been running %s for %s", now.method, elapsed(now.running.Seconds()))
	}
	return ""
}

// explainContinuations sets the reasons of the messages to one receiver that wait for a continuation, and
// of those that must follow them.
func explainContinuations(messages []*messageRow, waits []*dashboardpb.Wait) {
	unfinished := make(map[inspect.Identity]*inspect.Entry) // by sender
	for _, m := range messages {
		e := &m.entry
		i := slices.IndexFunc(waits, func(w *dashboardpb.Wait) bool {
			return w.GetMessage() == e.ID || e.Unfinished && w.GetMessage() != "" && strings.HasPrefix(e.ID, w.GetMessage())
		})
		switch first := unfinished[e.From]; {
		case i >= 0:
			m.block("its handler has been waiting for a continuation for " + elapsed(time.Duration(waits[i].GetAge()).Seconds()))
			if m.cause = "a continuation of " + m.To; !e.Delayed {
				unfinished[e.From] = e
			}
		case first != nil && !e.Delayed && e.Position > first.Position:
			m.Status, m.Reason = held, "it must follow message "+first.ID+", which is unfinished"
		}
	}
}
