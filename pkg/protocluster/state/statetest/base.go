package statetest

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file tests Store.Base, which returns the store that a wrapper wraps, or else the store itself.

// The library reads the outbox of a store's base, so the base must hold a message as the store has received it.
func testSameBase(s *suite) {
	base := s.Base()
	if base == nil {
		s.Fatal("Base = nil, want the store itself or the one that it wraps")
	}
	now := time.Now().Truncate(time.Millisecond)
	want := driver.Message{ID: "m", From: identity("ada"), To: identity("bob"), Due: now, Wake: now,
		Payload: driver.Payload{Type: "bytes", Data: []byte("hello")}}
	c := newChange("ada", 0, `1`)
	c.Posted = []driver.Message{want}
	s.save(c)

	backlog, err := base.Backlog(s.Context(), now, cluster.Identity{}, 2)
	if err != nil {
		s.Fatal(err)
	}
	inbox, err := base.Inbox(s.Context(), driver.InboxQuery{To: want.To, Now: now, Limit: 2})
	if err != nil {
		s.Fatal(err)
	}
	sameReceiver := len(backlog) == 1 && backlog[0].To == want.To
	sameMessage := len(inbox.Messages) == 1 && inbox.Messages[0].From == want.From && string(inbox.Messages[0].Payload.Data) == "hello"
	if !sameReceiver || !sameMessage {
		s.Errorf("the base has the backlog %+v and the inbox %+v, want %+v in both; "+
			"if a wrapper changes identities or payloads, give it a Base method that returns the wrapper", backlog, inbox.Messages, want)
	}
}
