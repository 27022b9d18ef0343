package main

import (
	"context"
	"strings"
	"time"

	balance "github.com/protocluster/workshop/chapters/chapter4/17_balance"
	"github.com/protocluster/workshop/chapters/chapter4/walletlab"
	"github.com/protocluster/workshop/internal/labmember"
	"github.com/protocluster/workshop/internal/wholewire"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// The availability rule of exercise 4.15: after an answer within promptAnswer, a lease must serve until
// promisedTerm after the heartbeat was sent.
const (
	promptAnswer = 500 * time.Millisecond
	promisedTerm = 2500 * time.Millisecond
)

// An observedMember reports the calls to the learner's member, and pauses in them. The paused call holds the node's lock,
// so requests and heartbeats stop too.
type observedMember struct {
	walletlab.Member

	lab            *labmember.Process
	sent           time.Duration // no later than the latest heartbeat
	mustServeUntil time.Duration // under the availability rule
}

func (o *observedMember) Sent(number int) {
	o.lab.Work.Pass() // a wallet that saves in the background is paused outside the node's lock
	o.sent = time.Since(o.lab.Began)
	o.lab.Report(wholewire.Event{Kind: wholewire.Sent, Count: number})
	o.Member.Sent(number)
}

func (o *observedMember) Answered(number int) {
	o.lab.Reach(wholewire.AtAnswer)
	o.lab.Report(wholewire.Event{Kind: wholewire.Renewed, Count: number})
	o.Member.Answered(number)
	if time.Since(o.lab.Began)-o.sent < promptAnswer {
		o.mustServeUntil = o.sent + promisedTerm
	}
}

func (o *observedMember) SetView(members []cluster.Member) {
	var names []string
	for _, m := range members {
		names = append(names, m.ID)
	}
	o.Member.SetView(members)
	o.lab.Report(wholewire.Event{Kind: wholewire.Viewed, Count: len(names), Text: strings.Join(names, " ")})
}

func (o *observedMember) Deposit(ctx context.Context, id string, amount int64) (int64, error) {
	result, err := o.Member.Deposit(ctx, id, amount)
	if err == nil {
		o.lab.Reach(wholewire.AtSave) // for a wallet that doesn't save
	}
	return result, err
}

// An observedLease records whether the member had the lease's approval.
type observedLease struct {
	balance.Lease

	approved bool // the latest result of Serves
}

func (o *observedLease) Serves(now time.Duration) bool {
	o.approved = o.Lease.Serves(now)
	return o.approved
}
