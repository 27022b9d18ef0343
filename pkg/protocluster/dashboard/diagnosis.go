package dashboard

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

const (
	// slowCall is the time in a handler, a save or a read from which the inspector calls it slow.
	slowCall = 100 * time.Millisecond
	// pastFailures is how long a failed save or a panic remains a finding.
	pastFailures = 10 * time.Minute
)

// diagnose sets the findings. The first says where the identity is, and causes come before their
// symptoms. The argument unhosted explains that no member hosts the kind, if that is so.
func (in *inspection) diagnose(where *searchResult, seen *sighting, unhosted string) {
	if !in.hosted {
		in.problem("", "%s", unhosted)
	} else {
		in.Findings = append(in.Findings, finding{Problem: in.Failure != nil, Text: where.Answer + "."})
	}
	for _, name := range seen.unasked {
		in.problem("", "Member %s is not responding, so its activations are missing here.", name)
	}
	in.diagnoseDatabase()
	in.diagnoseHandlers(seen)
	in.diagnoseMessages(in.Incoming, "to it", func(m *messageRow) string { return m.From })
	in.diagnoseMessages(in.Outgoing, "from it", func(m *messageRow) string { return m.To })
	if len(in.Reminders) > 0 && in.At.Sub(in.Reminders[0].Due) >= lateThreshold {
		in.problem("", "Its reminder %s was due %s, and has not been handled successfully.",
			in.Reminders[0].Name, relative(in.Reminders[0].Due, in.At))
	}
	switch {
	case slices.ContainsFunc(in.Findings, func(f finding) bool { return f.Problem }):
	case in.isUnknown() && seen.starting == "":
		in.Findings = append(in.Findings, finding{Text: "Nothing is stored for it, and no member remembers it. Check the spelling."})
	case len(in.Unread) == 0:
		in.Findings = append(in.Findings, finding{Text: "No problem was found."})
	}
}

func (in *inspection) problem(see, format string, args ...any) {
	if see == in.Identity {
		see = ""
	}
	in.Findings = append(in.Findings, finding{Problem: true, Text: fmt.Sprintf(format, args...), See: see})
}

func (in *inspection) diagnoseDatabase() {
	if in.storeErr != nil {
		in.problem("", "The database is failing or too slow to read: %s", field(in.storeErr.Error()))
	}
	for i := range in.Activations {
		if a := &in.Activations[i]; a.detail.GetUnsaved() != "" && in.At.Sub(cmp.Or(a.Ended, in.At)) < pastFailures {
			in.problem("", "A save failed on %s %s: %s", a.Name, relative(cmp.Or(a.Ended, in.At), in.At), field(a.detail.GetUnsaved()))
			break
		}
	}
	if m, slow := in.slowest(func(m methodRow) float64 { return m.Save.Recent }); slow {
		in.problem("", "The database is slow: saving after %s takes %s, and its handler takes %s.",
			m.Method, elapsed(m.Save.Recent), elapsed(m.Handler.Recent))
	} else if in.storeErr == nil && in.read >= slowThreshold {
		in.problem("", "The database is slow: reading this identity took %s.", elapsed(in.read.Seconds()))
	}
}

func (in *inspection) diagnoseHandlers(seen *sighting) {
	method, seconds := seen.running()
	if method != "" {
		in.problem("", "The handler of %s has been running for %s, and blocks all other messages.", method, elapsed(seconds))
	}
	if m, slow := in.slowest(func(m methodRow) float64 { return m.Handler.Recent }); slow {
		in.problem("", "The handler of %s is slow: it takes %s, not counting saves. "+
			"The time goes to its own code, or to calls that it waits for.",
			m.Method, elapsed(m.Handler.Recent))
	}
	if m, slow := in.slowest(func(m methodRow) float64 { return m.Queue.Recent }); slow {
		in.problem("", "Calls of %s wait %s in its mailbox, which now holds %s.",
			m.Method, elapsed(m.Queue.Recent), number(in.Queued, "message", "messages"))
	} else if method != "" && in.Queued > 0 {
		in.problem("", "Its mailbox holds %s.", number(in.Queued, "message", "messages"))
	}
	for i := range in.Activations {
		for _, m := range in.Activations[i].Last {
			if m.Outcome == "panicked" && in.At.Sub(m.At) < pastFailures {
				in.problem("", "The handler of %s panicked %s; the log of %s has the stack.",
					cmp.Or(m.Method, m.Type), relative(m.At, in.At), in.Activations[i].Name)
				return
			}
		}
	}
}

// slowest returns the method with the highest measure, and whether that is slow.
func (in *inspection) slowest(seconds func(methodRow) float64) (m methodRow, slow bool) {
	if len(in.Calls) == 0 {
		return m, false
	}
	m = slices.MaxFunc(in.Calls, func(a, b methodRow) int { return cmp.Compare(seconds(a), seconds(b)) })
	return m, seconds(m) >= slowCall.Seconds()
}

// diagnoseMessages adds a finding for each way in which the listed messages are stuck.
func (in *inspection) diagnoseMessages(list *messageList, direction string, other func(*messageRow) string) {
	for _, stuck := range []messageStatus{parked, failing, blocked} {
		var first *messageRow
		n := 0
		for i := range list.Messages {
			if m := &list.Messages[i]; m.Status == stuck {
				first, n = cmp.Or(first, m), n+1
			}
		}
		if n == 0 {
			continue
		}
		count, verb := number(n, "message", "messages"), "are"
		if n == 1 {
			verb = "is"
		}
		if list.Next != "" {
			count = "At least " + count
		}
		switch peer := other(first); {
		case stuck == blocked && first.To == in.Identity: // an earlier finding has the cause
			in.problem("", "%s %s %s waiting.", count, direction, verb)
		case list == in.Incoming:
			in.problem(peer, "%s %s %s %s. %s from %s: %s", count, direction, verb, stuck, first.name(), peer, first.Reason)
		default:
			in.problem(peer, "%s %s %s %s. %s to %s: %s", count, direction, verb, stuck, first.name(), peer, first.Reason)
		}
	}
}
