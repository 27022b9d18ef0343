package explore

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
