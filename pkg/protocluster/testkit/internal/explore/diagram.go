package explore

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	page "github.com/protocluster/workshop/internal/trace"
)

// slowCall is the time in flight above which a call is also drawn where it was made.
const slowCall = 50 * time.Millisecond

// orderAlone explains a failure that needs no fault, but does not happen in the first run.
const orderAlone = "No fault is needed: the failure depends on the order of concurrent calls."

// jsonKey matches a key in JSON, which is easier to read without its quotes.
var jsonKey = regexp.MustCompile(`(?:(\{)|,)"(\w+)":`)

func unquoteKeys(text string) string {
	return strings.ReplaceAll(jsonKey.ReplaceAllString(text, "$1 $2:"), "{ ", "{")
}

// savePage writes the page that shows o, and returns a paragraph that names the file.
func (o outcome) savePage(t *testing.T) string {
	t.Helper()
	p := page.Trace{
		Title: t.Name(), Claim: cmp.Or(o.claim, "The scenario must pass even if messages are lost and members fail."),
		Schedule: o.plan.String(), Replay: replayCommand(t.Name(), o.plan), Untimed: true, Events: o.trace.draw(o.err != nil),
		External: o.trace.systems(),
	}
	if o.err != nil {
		p.Failure = &page.Failure{Happened: o.err.Error(), Lesson: "The scenario failed without any fault.", Problems: o.trace.problems()}
		p.Failure.Mistakes, p.Failure.Table, p.Failure.Caveat = mistakesIn(o.err), o.trace.rows(), o.caveat
		p.Failure.Missing = o.missing
		if len(o.injected) > 0 {
			p.Failure.Lesson = o.injected[len(o.injected)-1].consequence()
		} else if o.race {
			p.Failure.Lesson = orderAlone
		}
		if len(o.trace) > 0 {
			p.Failure.At = o.trace[len(o.trace)-1].at
		}
	}
	file, err := p.Save("", t.Name())
	switch {
	case err != nil:
		return fmt.Sprintf("\n\nThe trace could not be saved: %v", err)
	case file == "":
		return ""
	}
	t.Attr(page.Attr, file)
	return "\n\nTo step through the run, open this file in a browser:\n\n\t" + file
}

// mistakesIn returns the lines of the errors that err joins, without the names of the steps that returned them.
func mistakesIn(err error) (lines []string) {
	switch err := err.(type) { //nolint:errorlint // only the outer errors are those of the trial
	case interface{ Unwrap() []error }:
		for _, joined := range err.Unwrap() {
			lines = append(lines, mistakesIn(joined)...)
		}
		return lines
	case *stepError:
		return strings.Split(err.err.Error(), "\n")
	}
	return strings.Split(err.Error(), "\n")
}

// consequence explains what a service must expect from the fault f.
func (f injection) consequence() string {
	switch {
	case f.lasts > faultTime:
		return fmt.Sprintf("A step was held up for %v. Timers expired in the meantime, and the step continued afterward.", f.lasts)
	case f.action == hold:
		return "A step was held up. Other actors continued in the meantime."
	case f.at.boundary == beforeResponse && f.action == lose:
		return "The response from " + f.at.id.Kind + " was lost after the call had taken effect. The caller gets only an error, " +
			"and a retry makes the call again."
	case f.at.boundary == beforeResponse && f.action == kill:
		return "A member was killed after its call to " + f.at.id.Kind + " had taken effect, but before it could save the result."
	case f.at.boundary == beforeRequest && (f.action == lose || f.action == outage):
		return "A request never reached " + f.at.id.Kind + ". The caller cannot tell that from a lost response."
	case f.at.boundary == beforeSend:
		return "A one-way message was lost. It is never resent, and the sender gets no error."
	case f.at.boundary == beforeReply:
		return "A reply was lost after the handler had run. The caller cannot tell whether it ran, and a retry runs it again."
	case f.action == lose || f.action == outage:
		return "A call to the store failed. If retries fail too, the actor loses its unsaved changes, but their side effects remain."
	case f.action == move:
		return "A member left, so its actors were reactivated elsewhere with only their saved state. Their timers did not move."
	case f.action == kill:
		return "A member was killed, so its actors lost their timers and everything they had not saved. Requests in flight may run again."
	}
	return "A member was unreachable for longer than its lease. Its actors moved, but handlers that were already running continued."
}

// systems returns the external systems that t mentions.
func (t trace) systems() (all []string) {
	for _, e := range t {
		if e.system != "" && !slices.Contains(all, e.system) {
			all = append(all, e.system)
		}
	}
	return all
}

// A diagram converts a trace for the viewer, which draws a message as one arrow, not as an
// event at each end.
type diagram struct {
	events []page.Event
	calls  map[int]*drawnCall
	states map[string]string // the latest that each identity has saved, if it is known
}

// A drawnCall is a call or one-way message in a diagram.
type drawnCall struct {
	event

	index    int // in diagram.events
	received bool
	replied  bool // a handler's reply is on its way
}

// draw returns the events of t in the viewer's format.
func (t trace) draw(failed bool) []page.Event {
	d, checking := diagram{calls: map[int]*drawnCall{}, states: map[string]string{}}, false
	for _, e := range t {
		checking = checking || e.kind == eventCheck
		p := page.Event{At: e.at, Lane: e.lane, Text: e.text,
			Call: e.call, Failed: e.failed, Step: e.step, Again: e.again, Checking: checking}
		if e.identity.Kind != "" {
			p.Identity = e.identity.String()
		}
		if d.add(e, &p); e.again {
			p.Text = "again: " + p.Text
		}
		p.Text, p.State = unquoteKeys(p.Text), unquoteKeys(p.State)
		d.events = append(d.events, p)
	}
	if i := t.cause(); failed && i >= 0 {
		if d.events[i] == (page.Event{}) { // the loss of an external message is drawn as that message
			i += max(0, slices.IndexFunc(t[i:], func(e event) bool { return e.lost && e.call == t[i].call }))
		}
		d.events[i].Cause = d.events[i] != page.Event{}
	}
	return slices.DeleteFunc(d.events, func(p page.Event) bool { return p == page.Event{} })
}

// add completes p, which represents e. It clears an event that an arrow makes redundant.
func (d *diagram) add(e event, p *page.Event) {
	switch e.kind {
	case eventCall, eventSend:
		d.calls[e.call] = &drawnCall{event: e, index: len(d.events)}
		p.Text = "sends " + e.text
	case eventReceive:
		d.receive(e, p)
	case eventReply:
		p.Text = "reply " + e.text
		d.reply(e, p)
	case eventReturn:
		d.returned(e, p)
	case eventRequest:
		p.Kind, p.To, p.Lost = page.Message, e.system, e.lost
	case eventResponse:
		p.Kind, p.Lane, p.To, p.Lost = page.Message, e.system, e.lane, e.lost
	case eventLoad:
		p.Kind, p.Lane, p.To, p.Text = page.Message, storeLane, e.lane, fmt.Sprint(e.kind, " ", e.text)
	case eventSave:
		d.save(e, p)
	case eventStart:
		p.Kind, p.Text = page.Start, "starts "+p.Identity
	case eventStop:
		p.Kind, p.Text = page.Stop, "stops "+p.Identity
	case eventLease:
		p.Kind, p.Until = page.Lease, e.until
	case eventFault:
		d.fault(e, p)
	case eventRecovery:
		p.Kind = page.Recover
	case eventCheck:
		p.Lane, p.Text = "", "The faults are over, and Check begins"
	case eventPanic, eventFail:
	}
}

func (d *diagram) receive(e event, p *page.Event) {
	c := d.calls[e.call]
	if c == nil {
		p.Text = "receives " + e.text
		return
	}
	if !c.received && e.at-c.at < slowCall {
		d.events[c.index] = page.Event{}
	}
	c.received = true
	p.Kind, p.Lane, p.To = page.Message, c.lane, e.lane
}

func (d *diagram) save(e event, p *page.Event) {
	p.Kind, p.To, p.Text = page.Message, storeLane, fmt.Sprint(e.kind, " ", e.text)
	if e.failed {
		return
	}
	if !e.kept {
		d.states[p.Identity] = e.state
	}
	p.State = d.states[p.Identity]
}

func (d *diagram) reply(e event, p *page.Event) {
	switch c := d.calls[e.call]; {
	case c != nil:
		p.Kind, p.To, c.replied = page.Message, c.lane, !p.Lost
	case p.Lost:
		p.Kind = page.Message
	default: // no lane has the caller, as for a posted message
		p.Text = "returns " + e.text
	}
}

func (d *diagram) returned(e event, p *page.Event) {
	switch c := d.calls[e.call]; {
	case e.failed || c == nil:
		p.Text = "gets " + e.text
	case c.replied:
		*p = page.Event{}
	case c.received:
		p.Text = "retries, and gets the stored reply " + e.text
	default:
		p.Text = "gets " + e.text
	}
}

func (d *diagram) fault(e event, p *page.Event) {
	switch f := e.fault; {
	case f.action == kill:
		p.Kind, p.Identity = page.Kill, ""
	case f.action == hold: // a note, since the lane keeps working
	case f.action != lose:
		p.Kind, p.Identity = page.Fault, ""
	case f.at.boundary.external():
		*p = page.Event{}
	case f.at.boundary == beforeReply:
		p.Lost = true
		d.reply(e, p)
	default:
		p.Kind, p.Lost = page.Message, true
		if c := d.calls[e.call]; c != nil {
			p.Text, d.events[c.index] = c.text, page.Event{}
		}
	}
}
