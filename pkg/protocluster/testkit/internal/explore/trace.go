package explore

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	page "github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const (
	maxPrinted  = 300 // events that are printed from a trace
	maxProblems = 5   // panics and errors that are listed before it
)

// An event is one entry in the trace of a run.
type event struct {
	at       time.Duration // virtual time since the workload began
	lane     string        // "member" and its number, "client", "store", "test" or an external system
	kind     eventKind
	identity cluster.Identity // zero if the event concerns no single actor
	text     string
	until    time.Duration // for eventLease, when the lease expires
	fault    injection     // for eventFault
	state    string        // for eventSave, the new state if there is one
	kept     bool          // for eventSave, the state is as it was

	call   int    // the same for all events of one call or posted message; zero if there is none
	failed bool   // the text describes an error
	system string // for eventRequest and eventResponse, the external system
	lost   bool   // likewise, the message did not arrive
	work   string // identifies what a handler or an external system is asked to do, if that is known
	step   int    // the same for all executions of work that was executed more than once
	again  bool   // it is not the first of those
}

type eventKind string

const (
	eventSend     eventKind = "send" // identity is the receiver, as for eventCall and eventReturn
	eventCall     eventKind = "call"
	eventReturn   eventKind = "return"
	eventStart    eventKind = "start"
	eventStop     eventKind = "stop"
	eventReceive  eventKind = "receive"
	eventReply    eventKind = "reply"
	eventPanic    eventKind = "panic"
	eventFail     eventKind = "fail"    // of a message that has no caller
	eventRequest  eventKind = "request" // to an external system; identity is the caller
	eventResponse eventKind = "response"
	eventLoad     eventKind = "load"
	eventSave     eventKind = "save"
	eventFault    eventKind = "FAULT"
	eventRecovery eventKind = "recover"
	eventCheck    eventKind = "check"
	eventLease    eventKind = "lease" // omitted from the table
)

// label returns the text of e in a table.
func (e event) label() string {
	text := e.text
	if e.system != "" {
		text = e.system + ": " + text
	}
	switch {
	case e.kind == eventFault:
		return fmt.Sprintf("%s (%v)", text, e.fault)
	case e.lost:
		return "lost: " + text
	case e.again:
		return "again: " + text
	}
	return text
}

// A trace is the events of one run, in order.
type trace []event

// String formats the trace as a table. It omits the reads of Check, and the middle of a long trace
// except for the faults.
func (t trace) String() string {
	text, _ := t.table()
	return text
}

// rows returns the steps of the table that String prints.
func (t trace) rows() (rows []page.Row) {
	text, kinds := t.table()
	for i, line := range strings.SplitN(text, "\n", len(kinds)) {
		if kinds[i] != "" {
			rows = append(rows, page.Row{Text: line, IsFault: kinds[i] == eventFault})
		}
	}
	return rows
}

// table prints t. It also returns the kind of each line's event, which is "" for a line that stands for omitted ones.
func (t trace) table() (text string, kinds []eventKind) {
	var b strings.Builder
	w, omitted := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0), 0
	t = slices.DeleteFunc(t.withoutReads(), func(e event) bool { return e.kind == eventLease })
	for i, e := range t {
		if i >= maxPrinted/2 && i < len(t)-maxPrinted/2 && e.kind != eventFault {
			omitted++
			continue
		}
		if omitted > 0 {
			_, _ = fmt.Fprintf(w, "\t\t\t\t(%d events omitted)\n", omitted) // a Builder never fails
			omitted, kinds = 0, append(kinds, "")
		}
		id := ""
		if e.identity.Kind != "" {
			id = e.identity.String()
		}
		_, _ = fmt.Fprintf(w, "%7.3fs\t%s\t%s\t%s\t%s\n", e.at.Seconds(), e.lane, e.kind, id, oneLine(e.label()))
		kinds = append(kinds, e.kind)
	}
	_ = w.Flush()
	return strings.TrimRight(b.String(), " \n"), kinds
}

// withoutReads returns a copy of t without the calls of Check that succeeded. A Check that polls
// would otherwise bury the workload.
func (t trace) withoutReads() trace {
	checking, reads := false, map[int]bool{}
	for _, e := range t {
		checking = checking || e.kind == eventCheck
		if checking && e.kind == eventReturn && !e.failed && e.lane == clientLane {
			reads[e.call] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(t), func(e event) bool {
		return reads[e.call] && !e.failed && slices.Contains([]eventKind{eventCall, eventReceive, eventReply, eventReturn}, e.kind)
	})
}

const maxMessageLen = 200 // in a row of the table

// oneLine shortens text to fit in a row of the table.
func oneLine(text string) string {
	if text = strings.Join(strings.Fields(text), " "); len(text) > maxMessageLen {
		return strings.ToValidUTF8(text[:maxMessageLen], "") + "…"
	}
	return text
}

// markRepeats finds the steps that were executed more than once: the same posted message, reminder,
// idempotency key or external request, and a request that is repeated before its caller has had a reply.
func (t trace) markRepeats() {
	type work struct {
		receiver cluster.Identity
		name     string
	}
	first, unanswered, requests, steps := map[work]int{}, map[int]work{}, map[int]bool{}, 0
	for i := range t {
		e := &t[i]
		w := work{e.identity, e.work}
		switch {
		case e.kind == eventCall:
			requests[e.call] = true
			continue
		case e.kind == eventReturn && !e.failed:
			delete(first, unanswered[e.call])
			continue
		case e.kind == eventRequest && !e.lost:
			w.receiver = cluster.Identity{}
		case e.kind == eventReceive && e.work != "":
		case e.kind == eventReceive && requests[e.call]:
			w.name = e.text
			unanswered[e.call] = w
		default:
			continue
		}
		j, ok := first[w]
		if !ok {
			first[w] = i
			continue
		}
		if e.work == "" && t[j].call != e.call && !t[:i].failedCall(t[j].call) {
			continue // an equal request from a concurrent caller
		}
		if t[j].step == 0 {
			steps++
			t[j].step = steps
		}
		e.step, e.again = t[j].step, true
	}
}

// failedCall reports whether a call has had an error.
func (t trace) failedCall(call int) bool {
	return slices.ContainsFunc(t, func(e event) bool { return e.call == call && e.failed })
}

// problems returns the distinct panics and errors that no caller need have seen, in order.
func (t trace) problems() (all []string) {
	for _, e := range t {
		text := fmt.Sprint(e.identity, ": ", e.text)
		if (e.kind == eventPanic || e.kind == eventFail) && len(all) < maxProblems && !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return all
}

// cause returns the index of the event that best explains a failure, or -1.
func (t trace) cause() int {
	for _, is := range []func(e event) bool{
		func(e event) bool { return e.kind == eventFault },
		func(e event) bool { return e.kind == eventPanic || e.kind == eventFail },
		func(e event) bool { return e.again },
		func(e event) bool { return e.failed },
	} {
		if i := slices.IndexFunc(t, is); i >= 0 {
			return i
		}
	}
	return -1
}
