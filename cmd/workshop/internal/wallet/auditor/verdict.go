package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet/wire"
)

// errTimeout ends a scenario without a verdict. The members' watchdogs find code that hangs much earlier.
var errTimeout = errors.New("the scenario did not finish within a minute, so the machine may be overloaded")

// play plays and judges a cluster's scenario, and leaves the members running. The error is from saving the trace.
func play(ctx context.Context, members *cluster) (result wallet.Result, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, time.Minute, errTimeout)
	defer cancel()
	defer close(members.finished)
	c := &client{cluster: members}
	success := ""
	if c.start(ctx); c.err == nil {
		success = scripts[c.scenario](ctx, c)
	}
	stopped := c.err
	if f, ok := errors.AsType[*fatal](stopped); ok {
		c.ledger.add(wallet.Finding(*f))
	}
	c.record.close()
	c.replayLeases(ctx)

	result = wallet.Result{Scenario: c.scenario, Findings: c.ledger.list()}
	for i := range result.Findings {
		c.attribute(&result.Findings[i])
	}
	switch {
	case result.Outcome() == labproc.Failed: // a finding stands, whatever happened after it
	case stopped != nil:
		result.Unjudged = stopped.Error()
	default:
		result.Success = success
	}
	result.Trace, err = c.record.trace(result, c.options).Save(c.options.TraceDir, "wallet-"+string(c.scenario))
	return result, err
}

// replayLeases finds out when the learner's lease expires, given each member's heartbeats. This explains a
// verdict but never changes it, so a failure only leaves the leases out of the record.
func (c *client) replayLeases(ctx context.Context) {
	if c.err != nil && c.refusal == nil {
		return
	}
	c.err = nil
	for name, l := range c.record.lanes {
		l.expiries = c.call(ctx, c.live[0], wire.Command{Op: wire.Replay, History: l.heartbeats}).Expiries
		c.record.drawLease(name)
	}
}

// attribute decides whether the lease or the member that uses it has caused a stale read or a refusal.
func (c *client) attribute(f *wallet.Finding) {
	blame := func(exercise, why string) {
		f.Tasks = append(f.Tasks, wallet.Task{Exercise: exercise})
		f.Detail += " " + why
	}
	r := map[wallet.Harm]*request{wallet.Stale: c.staleRead, wallet.Refuses: c.refusal}[f.Harm]
	if r == nil {
		return
	}
	valid, known := c.record.lanes[r.to.name].leaseAt(r.reply.Clock)
	switch {
	case !known:
		f.Tasks = []wallet.Task{{Exercise: wallet.LeaseExercise}, {Exercise: wallet.MemberExercise}}
	case f.Harm == wallet.Refuses && valid:
		blame(wallet.MemberExercise, "Given those heartbeats, the lease would let the owner serve.")
	case f.Harm == wallet.Refuses:
		blame(wallet.LeaseExercise, "Even with those heartbeats, the lease doesn't let the owner serve.")
	case slices.Contains(c.live, r.to):
		blame(wallet.MemberExercise, "Both have the same view, in which only one is the owner.")
	case c.options.Without == wallet.Lease:
		blame(wallet.MemberExercise, "Without a lease, nothing stops it.")
	case !valid:
		blame(wallet.MemberExercise, "Its lease should have stopped it by then.")
	default:
		blame(wallet.LeaseExercise, "Its lease is valid after the takeover.")
		if !r.reply.Leased {
			blame(wallet.MemberExercise, "The member doesn't follow the lease, either.")
		}
	}
}
