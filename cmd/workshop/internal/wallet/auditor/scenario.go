package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet/wire"
	"github.com/protocluster/workshop/internal/trace"
)

// scripts has the steps of each scenario. Every step waits for the one before it, so a slow machine
// changes how long a scenario takes, but not its order. A script returns the text of its green line.
var scripts = map[wallet.Scenario]func(context.Context, *client) string{
	wallet.Kill:       kill,
	wallet.LostReply:  lostReply,
	wallet.LateWrite:  lateWrite,
	wallet.CutOff:     cutOff,
	wallet.LateAnswer: lateAnswer,
}

func kill(ctx context.Context, c *client) string {
	c.deposit(ctx, 1)
	c.deposit(ctx, 10)
	c.kill(ctx, c.owner)
	c.replace(ctx, c.owner)
	c.deposit(ctx, 100)
	return fmt.Sprintf("the new owner has all $%d", c.ledger.total)
}

func lostReply(ctx context.Context, c *client) string {
	c.deposit(ctx, 1)
	c.loseReply(ctx, 10)
	c.deposit(ctx, 10)
	c.loseReply(ctx, 100)
	c.kill(ctx, c.owner)
	c.replace(ctx, c.owner)
	c.deposit(ctx, 100)
	return "both retries counted once"
}

func lateWrite(ctx context.Context, c *client) string {
	c.deposit(ctx, 1)
	old := c.owner
	c.call(ctx, old, wire.Command{Op: wire.PauseAtSave})
	held := c.insist(ctx, depositOf(10), old)
	c.replace(ctx, old)

	// There is no fencing token, so the retry must come before the old owner resumes. Otherwise even a
	// correct store could accept the late write, and the new owner's memory would lack it.
	c.deposit(ctx, 10)
	c.deposit(ctx, 100)
	c.resume(ctx, old)
	c.receive(ctx, held) // not audited, because it was requested before the last deposit

	// The new owner's memory hides an overwrite, and its next save would undo it.
	c.ledger.lateWriter = old.name
	c.audit(c.insist(ctx, wire.Command{Op: wire.Reload}, c.owner))
	return "the late write erased nothing"
}

func cutOff(ctx context.Context, c *client) string {
	c.deposit(ctx, 1)
	c.deposit(ctx, 10)
	old := c.owner
	c.await(ctx, func() bool { return old.renewed }) // or only the lease from New would be tested
	c.call(ctx, old, wire.Command{Op: wire.Cut})
	c.note(trace.Event{Lane: old.name, Kind: trace.Fault, Text: "cut off from Consul"})
	c.replace(ctx, old)
	c.deposit(ctx, 100)
	c.read(ctx, old)
	return "the old owner gave no stale balance"
}

func lateAnswer(ctx context.Context, c *client) string {
	c.deposit(ctx, 1)
	c.deposit(ctx, 10)
	old := c.owner
	c.call(ctx, old, wire.Command{Op: wire.PauseAtAnswer})
	c.await(ctx, func() bool { return old.paused })
	c.replace(ctx, old)
	c.deposit(ctx, 100)

	// Only a pass depends on time: a read that comes long after the ok proves nothing.
	resumed := time.Now()
	c.resume(ctx, old)
	c.read(ctx, old)
	if time.Since(resumed) > 2*time.Second {
		c.fail(errors.New("the machine was so slow that even a wrong lease could have expired"))
	}
	return "the late ok caused no stale balance"
}
