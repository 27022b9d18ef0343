package explore

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTrace_OmitsReadsOfCheck(t *testing.T) {
	text := trace{
		{lane: clientLane, kind: eventCall, call: 1, text: "Book"},
		{lane: clientLane, kind: eventReturn, call: 1, text: "Seat"},
		{lane: "test", kind: eventCheck},
		{lane: clientLane, kind: eventCall, call: 2, text: "poll"},
		{lane: "member 0", kind: eventLoad, call: 2, text: "version 3"},
		{lane: "member 0", kind: eventReceive, call: 2, text: "poll"},
		{lane: "member 0", kind: eventReply, call: 2, text: "poll"},
		{lane: clientLane, kind: eventReturn, call: 2, text: "poll"},
		{lane: clientLane, kind: eventCall, call: 3, text: "Balance"},
		{lane: clientLane, kind: eventReturn, call: 3, text: "timeout", failed: true},
	}.String()
	assert.Regexp(t, `(?s)Book.*Seat.*version 3.*Balance.*timeout`, text)
	assert.NotContains(t, text, "poll")
}
