package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet/wire"
	"github.com/protocluster/workshop/internal/trace"
)

// maxFailures is how often a request may fail on healthy members before the code counts as never serving.
const maxFailures = 10

// A client is Ada. She sends one request at a time, so she always knows the right balance.
type client struct {
	*cluster

	ledger ledger
	owner  *member // the member that served the latest deposit

	// These are the evidence for the findings that either the lease or the member may have caused.
	staleRead, refusal *request
}

// A request is one attempt to have a member serve a command.
type request struct {
	to             *member
	call           int
	reply          wire.Event
	sent, received *trace.Event
}

// depositOf returns the deposit of an amount. A scenario has only one, so sending it again is a retry.
func depositOf(amount int64) wire.Command {
	return wire.Command{Op: wire.Deposit, ID: fmt.Sprint("deposit-", amount), Amount: amount}
}

// deposit makes a deposit and audits the reply. It then reads the balance from every live member.
func (c *client) deposit(ctx context.Context, amount int64) {
	r := c.insist(ctx, depositOf(amount), c.live...)
	c.owner = r.to
	if beforeAnyFault := c.ledger.total == 0; c.err == nil && beforeAnyFault && r.reply.Balance == 0 {
		r.received.Key = "Wrong balance"
		c.fail(&fatal{
			Harm: wallet.Wrong, Summary: "wrong balance", Tasks: []wallet.Task{{Exercise: wallet.WalletExercise}},
			Detail: fmt.Sprintf("%s answers Ada's first deposit with $0. Deposit must return the balance after the deposit.", r.to.name),
		})
	}
	c.ledger.acknowledge(amount)
	c.audit(r)
	reads := []*request{c.insist(ctx, wire.Command{Op: wire.Balance}, c.owner)}
	c.audit(reads[0])
	for _, m := range c.live {
		if m != c.owner {
			reads = append(reads, c.read(ctx, m))
		}
	}
	for _, r := range reads {
		r.hide()
	}
}

// loseReply makes a deposit, and ignores the reply.
func (c *client) loseReply(ctx context.Context, amount int64) {
	r := c.insist(ctx, depositOf(amount), c.owner)
	r.received.Lost = true
	r.received.Key = "Lost reply"
}

// read asks a member other than the owner for the balance. It may refuse, but an answer must be right.
func (c *client) read(ctx context.Context, m *member) *request {
	r := c.send(m, wire.Command{Op: wire.Balance})
	c.receive(ctx, r)
	switch {
	case c.err != nil, r.reply.Error != "":
	case c.ledger.auditFreshness(m.name, r.reply.Balance):
		r.received.Key = "Stale balance"
		c.staleRead = r
	default:
		c.audit(r)
	}
	return r
}

// audit checks the balance in a successful reply.
func (c *client) audit(r *request) {
	if c.err == nil && c.ledger.audit(r.to.name, r.reply.Balance) {
		r.received.Key = "Wrong balance"
	}
}

func (c *client) resume(ctx context.Context, m *member) {
	c.note(trace.Event{Lane: m.name, Kind: trace.Recover, Text: "resumes"})
	c.call(ctx, m, wire.Command{Op: wire.Resume})
}

// insist sends a command to the members in turn, until one of them serves it or is paused in it.
func (c *client) insist(ctx context.Context, command wire.Command, members ...*member) *request {
	for failures := 0; ; c.idle(ctx) {
		var round []*request
		for _, m := range members {
			r := c.send(m, command)
			c.await(ctx, func() bool { return m.hasReplied(r.call) || m.paused })
			if c.err != nil || m.paused {
				return r
			}
			if c.receive(ctx, r); r.reply.Error == "" {
				return r
			}
			r.hide()
			round = append(round, r)
		}
		// On a slow machine, a correct lease expires. Only failures without that excuse count.
		if !slices.ContainsFunc(round, func(r *request) bool { return !r.reply.Healthy }) {
			failures++
		}
		if failures == maxFailures {
			c.giveUp(round)
		}
	}
}

// giveUp ends the scenario because of the failed requests in round.
func (c *client) giveUp(round []*request) {
	r := round[max(0, slices.IndexFunc(round, func(r *request) bool { return !r.reply.Refused }))]
	r.sent.Routine = false
	r.received.Routine = false
	r.received.Key = "Last attempt"
	f := &fatal{Harm: wallet.Refuses, Summary: "never serves"}
	if r.reply.Refused {
		c.refusal = r
		f.Detail = fmt.Sprintf("Ada's request %q gets only ErrNotServing, although the heartbeats are answered in time.", r.sent.Text)
	} else {
		f.Detail = fmt.Sprintf("Ada's request %q keeps failing, although Consul works. %s returns %q.",
			r.sent.Text, r.to.name, r.reply.Error)
		f.Tasks = []wallet.Task{{Exercise: wallet.WalletExercise}}
		if !c.record.lanes[r.to.name].active { // the error can't be the wallet's
			f.Detail += " It never activated the wallet. A member that may not serve must return ErrNotServing."
			f.Tasks = []wallet.Task{{Exercise: wallet.MemberExercise}}
		}
	}
	c.fail(f)
}

func (c *client) send(m *member, command wire.Command) *request {
	text := map[wire.Op]string{
		wire.Deposit: fmt.Sprint("deposit $", command.Amount),
		wire.Balance: "balance?",
		wire.Reload:  "reload",
	}[command.Op]
	r := &request{to: m, call: c.post(m, command), received: new(trace.Event)}
	r.sent = c.note(trace.Event{Lane: clientLane, To: m.name, Kind: trace.Message, Call: r.call, Text: text})
	return r
}

func (c *client) receive(ctx context.Context, r *request) {
	c.await(ctx, func() bool { return r.to.hasReplied(r.call) })
	r.reply = r.to.replies[r.call]
	e := trace.Event{Lane: r.to.name, To: clientLane, Kind: trace.Message, Call: r.call, Text: fmt.Sprint("$", r.reply.Balance)}
	switch {
	case r.reply.Refused:
		e.Text = "not serving"
	case r.reply.Error != "":
		e.Text = "failed: " + r.reply.Error
		e.Failed = true
	}
	r.received = c.note(e)
}

// hide marks r as background traffic in the trace, unless it is a key step or got no reply.
func (r *request) hide() {
	if r.received.Key == "" && r.reply.Kind == wire.Reply {
		r.sent.Routine = true
		r.received.Routine = true
	}
}
