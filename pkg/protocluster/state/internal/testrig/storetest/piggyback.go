package storetest

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/piggyback"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// This file checks the question that a save may carry along: whether the message that it posts is the first in its receiver's inbox.
// If so, the sender can deliver it at once. A change's Writer is a number that identifies that save.

// TestInboxCheck checks the answers of s to a [piggyback.Check]. The store must be empty.
func TestInboxCheck(t testing.TB, s driver.Store) {
	t.Helper()
	const noAnswer = 0
	sender := &driver.Change{ID: account(0), Writer: 1, Keep: true}     // its latest change
	receiver := &driver.Change{ID: account(1), Writer: 100, Keep: true} // likewise

	// save saves the sender's latest change with a check that is addressed to the given store, and returns the answer.
	save := func(addressee any) uint64 {
		c := *sender
		c.InboxCheck = &piggyback.Check{Store: addressee}
		must(t, s.Save(t.Context(), &c))
		return c.InboxCheck.Writer.Load()
	}
	post := func(id string, addressee any) uint64 {
		sender.From = sender.Version
		sender.Version++
		sender.Posted = []driver.Message{{ID: id, From: sender.ID, To: receiver.ID, Due: time.Now(), Wake: scan.Immediately()}}
		return save(addressee)
	}
	consume := func(ids ...string) {
		receiver.From = receiver.Version
		receiver.Version++
		receiver.Writer++
		receiver.Consumed = ids
		must(t, s.Save(t.Context(), receiver))
	}
	check := func(when string, got, want uint64) {
		t.Helper()
		if got != want {
			t.Errorf("%s: the check's Writer = %d, want %d", when, got, want)
		}
	}

	// The answer is the writer of the receiver's latest change, provided that no message precedes the new one.
	consume()
	check("an empty inbox", post("a", s), receiver.Writer)
	check("a waiting message", post("b", s), noAnswer)

	// A parked message precedes it too.
	consume("a")
	must(t, s.Postpone(t.Context(), driver.Message{ID: "b", Attempts: 1}))
	check("a parked message", post("c", s), noAnswer)

	// A repeated save gets no answer, because the inbox may be empty only since its own message has been consumed.
	consume("b", "c")
	check("a repeat after the message was consumed", save(s), noAnswer)

	// A store doesn't answer for its wrapper, which may have changed the message.
	check("a wrapped store", post("d", struct{ driver.Store }{s}), noAnswer)

	consume("d")
	check("an emptied inbox", post("e", s), receiver.Writer)
}
