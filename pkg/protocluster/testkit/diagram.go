package testkit

import (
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

// jsonKey matches a key in JSON, which is easier to read without its quotes.
var jsonKey = regexp.MustCompile(`(?:(\{)|,)"(\w+)":`)

// savePage writes the page that shows o, and returns a paragraph that names the file.
func (o outcome) savePage(t *testing.T) string {
	t.Helper()
	p := page.Trace{
		Title: t.Name(), Claim: "The scenario must pass even if messages are lost and members fail.",
		Schedule: o.plan.String(), Replay: replayCommand(t.Name(), o.plan), Untimed: true, Events: o.trace.draw(),
	}
	if o.err != nil {
		p.Failure = &page.Failure{Happened: o.err.Error(), Lesson: "The scenario failed without any fault."}
		if len(o.injected) > 0 {
			p.Failure.Lesson = o.injected[len(o.injected)-1].consequence()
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

// consequence explains what a service must expect from the fault f.
func (f injection) consequence() string {
	switch {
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

// A diagram converts a trace for the viewer, which draws a message as one arrow, not as an
// event at each end.
type diagram struct {
	events    []page.Event
	calls     []*drawnCall        // calls that have not returned, oldest first
	delivered map[page.Event]bool // messages that were received but not answered; only Identity and Text are set
}

// A drawnCall is a call or one-way message in a diagram.
type drawnCall struct {
	event

	index    int    // in diagram.events
	receiver string // the lane that last received it
	replied  bool
	lost     bool // the last reply was lost
}

// draw returns the events of t in the viewer's format.
func (t trace) draw() []page.Event {
	d := diagram{delivered: map[page.Event]bool{}}
	for _, e := range t {
		p := page.Event{At: e.at, Lane: e.lane, Text: e.text}
		if e.identity.Kind != "" {
			p.Identity = e.identity.String()
		}
		d.add(e, &p)
		p.Text = strings.ReplaceAll(jsonKey.ReplaceAllString(p.Text, "$1 $2:"), "{ ", "{")
		d.events = append(d.events, p)
	}
	return slices.DeleteFunc(d.events, func(p page.Event) bool { return p == page.Event{} })
}

// add completes p, which represents e. It clears an event that an arrow makes redundant.
func (d *diagram) add(e event, p *page.Event) {
	switch e.kind {
	case eventCall, eventSend:
		d.calls = append(d.calls, &drawnCall{event: e, index: len(d.events)})
		p.Text = "sends " + e.text
	case eventReceive:
		d.receive(e, p)
	case eventReply:
		d.reply(e, p)
	case eventReturn:
		d.returned(e, p)
	case eventLoad:
		p.Kind, p.Lane, p.To, p.Text = page.Message, storeLane, e.lane, storeText(e)
	case eventSave:
		p.Kind, p.To, p.Text = page.Message, storeLane, storeText(e)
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
	case eventPanic:
	}
}

func storeText(e event) string {
	if reason, failed := strings.CutPrefix(e.text, "error: "); failed {
		return fmt.Sprint(e.kind, " fails: ", reason)
	}
	return fmt.Sprint(e.kind, " ", e.text)
}

// find returns the oldest call to e's identity that matches, or nil.
func (d *diagram) find(e event, match func(*drawnCall) bool) *drawnCall {
	for _, c := range d.calls {
		if c.identity == e.identity && match(c) {
			return c
		}
	}
	return nil
}

func (d *diagram) receive(e event, p *page.Event) {
	c := d.find(e, func(c *drawnCall) bool { return c.text == e.text && c.receiver == "" })
	if c == nil { // the cluster may have retried a call
		c = d.find(e, func(c *drawnCall) bool { return c.text == e.text && c.kind == eventCall })
	}
	if c == nil {
		p.Text = "receives " + e.text
		return
	}
	if c.receiver == "" && e.at-c.at < slowCall {
		d.events[c.index] = page.Event{}
	}
	c.receiver = e.lane
	p.Kind, p.Lane, p.To = page.Message, c.lane, e.lane
	key := page.Event{Identity: p.Identity, Text: e.text}
	if d.delivered[key] {
		p.Text = "again: " + e.text
	}
	d.delivered[key] = c.kind == eventCall
}

func (d *diagram) reply(e event, p *page.Event) {
	p.Kind = page.Message
	if e.kind == eventReply {
		p.Text = "reply " + e.text
	}
	waiting := func(c *drawnCall) bool { return c.kind == eventCall && c.receiver == e.lane && (!c.replied || c.lost) }
	if c := d.find(e, waiting); c != nil {
		p.To, c.replied, c.lost = c.lane, true, p.Lost
	}
}

func (d *diagram) returned(e event, p *page.Event) {
	failed := strings.HasPrefix(e.text, "error: ")
	c := d.find(e, func(c *drawnCall) bool { return c.lane == e.lane && (failed || c.replied) && c.kind == eventCall })
	d.calls = slices.DeleteFunc(d.calls, func(other *drawnCall) bool { return other == c })
	if p.Text = "gets " + e.text; c != nil && !failed {
		delete(d.delivered, page.Event{Identity: p.Identity, Text: c.text})
		if p.Text = "retries, and gets the stored reply " + e.text; !c.lost {
			*p = page.Event{}
		}
	}
}

func (d *diagram) fault(e event, p *page.Event) {
	p.Text, _, _ = strings.Cut(e.text, " (")
	switch f := e.fault; {
	case f.action == kill:
		p.Kind, p.Identity = page.Kill, ""
	case f.action != lose:
		p.Kind, p.Identity = page.Fault, ""
	case f.at.boundary == beforeReply:
		p.Lost = true
		d.reply(e, p)
	default:
		p.Kind, p.Lost = page.Message, true
		c := d.find(e, func(c *drawnCall) bool { return c.kind == eventSend && c.lane == e.lane && c.receiver == "" })
		if c != nil && f.at.boundary == beforeSend {
			p.Text, d.events[c.index] = c.text, page.Event{}
			d.calls = slices.DeleteFunc(d.calls, func(other *drawnCall) bool { return other == c })
		}
	}
}
