package testkit

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// maxPrinted is the number of events that are printed from a trace.
const maxPrinted = 300

// An event is one entry in the trace of a run.
type event struct {
	at       time.Duration // virtual time since the workload began
	lane     string        // "client", "store", "test", or "member" and its number
	kind     eventKind
	identity cluster.Identity // zero if the event concerns no single actor
	text     string
	until    time.Duration // for eventLease, when the lease expires
	fault    injection     // for eventFault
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
	eventLoad     eventKind = "load"
	eventSave     eventKind = "save"
	eventFault    eventKind = "FAULT"
	eventRecovery eventKind = "recover"
	eventCheck    eventKind = "check"
	eventLease    eventKind = "lease" // omitted from the table
)

// A trace is the events of one run, in order.
type trace []event

// String formats the trace as a table. It omits the middle of a long trace, except for the
// faults.
func (t trace) String() string {
	var b strings.Builder
	w, omitted := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0), 0
	t = slices.DeleteFunc(slices.Clone(t), func(e event) bool { return e.kind == eventLease })
	for i, e := range t {
		if i >= maxPrinted/2 && i < len(t)-maxPrinted/2 && e.kind != eventFault {
			omitted++
			continue
		}
		if omitted > 0 {
			_, _ = fmt.Fprintf(w, "\t\t\t\t(%d events omitted)\n", omitted) // a Builder never fails
			omitted = 0
		}
		id := ""
		if e.identity.Kind != "" {
			id = e.identity.String()
		}
		_, _ = fmt.Fprintf(w, "%7.3fs\t%s\t%s\t%s\t%s\n", e.at.Seconds(), e.lane, e.kind, id, oneLine(e.text))
	}
	_ = w.Flush()
	return strings.TrimRight(b.String(), " \n")
}

// oneLine shortens text to fit in a row of the table.
func oneLine(text string) string {
	if text = strings.Join(strings.Fields(text), " "); len(text) > maxMessageLen {
		return strings.ToValidUTF8(text[:maxMessageLen], "") + "…"
	}
	return text
}

// messageText describes a message. It uses JSON because fmt would print the addresses of
// nested pointers, which differ between runs.
func messageText(method string, message any) string {
	if err, ok := message.(error); ok {
		return "error: " + err.Error()
	}
	if method == "" {
		method = fmt.Sprintf("%T", message)
		method = method[strings.LastIndex(method, ".")+1:]
	}
	fields, err := json.Marshal(message)
	if err != nil {
		return method
	}
	return method + " " + string(fields)
}
