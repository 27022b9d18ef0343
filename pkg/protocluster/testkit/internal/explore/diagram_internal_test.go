package explore

import (
	"testing"

	"github.com/stretchr/testify/assert"

	page "github.com/protocluster/workshop/internal/trace"
)

// If a reply is lost and the cluster's retry gets the stored reply, no handler runs again.
// The diagram must still show that the call succeeded.
func TestDraw_ShowsReturnAfterLostReply(t *testing.T) {
	lost := injection{action: lose}
	lost.at.boundary = beforeReply
	events := trace{
		{lane: "client", kind: eventCall, call: 1, text: "Book"},
		{lane: "member 0", kind: eventReceive, call: 1, text: "Book"},
		{lane: "member 0", kind: eventFault, call: 1, text: "reply lost", fault: lost},
		{lane: "client", kind: eventReturn, call: 1, text: "Seat"},
	}.draw(true)
	var texts []string
	for _, e := range events {
		texts = append(texts, e.Text)
	}
	assert.Equal(t, []string{"Book", "reply lost", "retries, and gets the stored reply Seat"}, texts)
}

func TestDraw_ReplyToPostedMessageIsNoArrow(t *testing.T) {
	events := trace{
		{lane: "member 0", kind: eventReceive, call: 1, text: "Settle"},
		{lane: "member 0", kind: eventReply, call: 1, text: "Empty"},
	}.draw(false)
	assert.Equal(t, page.Event{Lane: "member 0", Call: 1, Text: "returns Empty"}, events[1])
}

func TestDraw_SaveHasStateThatItKept(t *testing.T) {
	var states []string
	for _, e := range (trace{
		{kind: eventSave, state: "20"}, {kind: eventSave, failed: true}, {kind: eventSave, kept: true},
		{kind: eventSave, text: "event Paid"}, {kind: eventSave, kept: true},
	}).draw(false) {
		states = append(states, e.State)
	}
	assert.Equal(t, []string{"20", "", "20", "", ""}, states)
}
