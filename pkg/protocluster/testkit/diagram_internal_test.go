package testkit

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// If a reply is lost and the cluster's retry gets the stored reply, no handler runs again.
// The diagram must still show that the call succeeded.
func TestDraw_ShowsReturnAfterLostReply(t *testing.T) {
	lost := injection{action: lose}
	lost.at.boundary = beforeReply
	events := trace{
		{lane: "client", kind: eventCall, text: "Book"},
		{lane: "member 0", kind: eventReceive, text: "Book"},
		{lane: "member 0", kind: eventFault, text: "reply lost", fault: lost},
		{lane: "client", kind: eventReturn, text: "Seat"},
	}.draw()
	var texts []string
	for _, e := range events {
		texts = append(texts, e.Text)
	}
	assert.Equal(t, []string{"Book", "reply lost", "retries, and gets the stored reply Seat"}, texts)
}
