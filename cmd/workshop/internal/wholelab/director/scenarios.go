package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/internal/wholewire"
)

// Every step of a scenario waits for the one before it, so a slow machine changes how long it takes, but not its order.
// A scenario returns the text of its green line.
var (
	// moneyScenarios has a scenario for each round of Wallet. Both the wallet lab and the parts lab play them.
	moneyScenarios = map[wallet.Scenario]func(*client) string{wallet.Kill: kill, wallet.LostReply: lostReply, wallet.LateWrite: lateWrite}
	// readScenarios need the member of Balance.
	readScenarios = map[wallet.Scenario]func(sessionSite) string{wallet.CutOff: cutOff, wallet.LateAnswer: lateAnswer}
)

func kill(c *client) string {
	c.deposit(1)
	c.deposit(10)
	c.killOwner()
	c.deposit(100)
	return fmt.Sprintf("the new owner has all $%d", c.ledger.total)
}

func lostReply(c *client) string {
	c.deposit(1)
	c.loseReply(10)
	c.deposit(10)
	c.loseReply(100)
	c.killOwner()
	c.deposit(100)
	return "both retries counted once"
}

func lateWrite(c *client) string {
	c.deposit(1)
	old := c.owner
	c.tell(old, wholewire.Command{Verb: wholewire.Pause, Point: wholewire.AtSave})
	held := c.insist(depositOf(10), old)
	c.replace(old)

	// There is no fencing token, so the retry must come before the old owner resumes. Otherwise even a
	// correct store could accept the late write, and the new owner's memory would lack it.
	c.deposit(10)
	c.deposit(100)
	if c.hasReply(held) {
		c.fail(errors.New("the wallet left " + old + " just before the pause, so the machine may be overloaded"))
	}
	c.resume(old)
	c.receive(held) // not audited, because it was requested before the last deposit

	// The new owner's memory hides an overwrite, and its next save would undo it.
	c.ledger.lateWriter = old
	c.audit(c.insist(wholewire.Command{Verb: wholewire.Reload}, c.owner))
	return "the late write erased nothing"
}

func cutOff(s sessionSite) string {
	s.deposit(1)
	s.deposit(10)
	old := s.owner
	s.await(func() bool { return s.hasReported(old, wholewire.Renewed) }) // or only the lease from New would be tested
	s.tell(old, wholewire.Command{Verb: wholewire.Cut})
	s.await(func() bool { return s.hasReported(old, wholewire.CutOff) })
	s.note(trace.Event{Lane: old, Kind: trace.Fault, Text: "cut off from Consul"})

	s.replace(old)
	s.deposit(100)
	s.read(old)
	return "the old owner gave no stale balance"
}

func lateAnswer(s sessionSite) string {
	s.deposit(1)
	s.deposit(10)
	old := s.owner
	s.tell(old, wholewire.Command{Verb: wholewire.Pause, Point: wholewire.AtAnswer})
	s.await(func() bool { return s.hasReported(old, wholewire.Paused) })
	s.replace(old)
	s.deposit(100)

	// Only a pass depends on time: a read that comes long after the ok proves nothing.
	renewals := func() int { return len(s.record.Events.On(old).Of(wholewire.Renewed)) }
	before, resumed := renewals(), time.Now()
	s.resume(old)
	s.await(func() bool { return renewals() > before })
	s.read(old)
	if time.Since(resumed) > 2*time.Second {
		s.fail(errors.New("the machine was so slow that even a wrong lease could have expired"))
	}
	return "the late ok caused no stale balance"
}
