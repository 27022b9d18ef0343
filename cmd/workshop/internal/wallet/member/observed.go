package main

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	exercise "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	balance "github.com/protocluster/workshop/chapters/chapter4/17_balance"
	"github.com/protocluster/workshop/chapters/chapter4/walletlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet/wire"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// The availability rule of exercise 4.15: after an answer within promptAnswer, a lease must serve until
// promisedTerm after the heartbeat was sent.
const (
	promptAnswer = 500 * time.Millisecond
	promisedTerm = 2500 * time.Millisecond
)

// An observedMember reports the calls to the learner's member, and pauses in them.
type observedMember struct {
	member   walletlab.Member
	pause    *pause
	watchdog *watchdog

	sent           time.Duration // no later than the latest heartbeat
	mustServeUntil time.Duration // under the availability rule
}

func (o *observedMember) Sent(number int) {
	o.pause.wait() // a wallet that saves in the background is paused outside the node's lock
	defer o.watchdog.watch("Sent")()
	o.sent = time.Since(start)
	emit(wire.Event{Kind: wire.Sent, Number: number})
	o.member.Sent(number)
}

func (o *observedMember) Answered(number int) {
	o.pause.reach(wire.PauseAtAnswer)
	defer o.watchdog.watch("Answered")()
	emit(wire.Event{Kind: wire.Answered, Number: number})
	o.member.Answered(number)
	if time.Since(start)-o.sent < promptAnswer {
		o.mustServeUntil = o.sent + promisedTerm
	}
}

func (o *observedMember) SetView(members []cluster.Member) {
	defer o.watchdog.watch("SetView")()
	e := wire.Event{Kind: wire.View}
	for _, m := range members {
		e.View = append(e.View, m.ID)
	}
	o.member.SetView(members)
	emit(e)
}

func (o *observedMember) Balance(ctx context.Context) (int64, error) {
	defer o.watchdog.watch("Balance")()
	return o.member.Balance(ctx)
}

func (o *observedMember) Deposit(ctx context.Context, id string, amount int64) (int64, error) {
	defer o.watchdog.watch("Deposit")()
	result, err := o.member.Deposit(ctx, id, amount)
	if err == nil {
		o.pause.reach(wire.PauseAtSave) // for a wallet that doesn't save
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

// An observedStore reports the wallet's calls to the store, and pauses before a save.
type observedStore struct {
	store exercise.Store
	pause *pause
}

func (o observedStore) Load(ctx context.Context) (exercise.State, error) {
	state, err := o.store.Load(ctx)
	emit(wire.Event{Kind: wire.Loaded, Text: describe(state), Error: errorText(err)})
	return state, err
}

func (o observedStore) Save(ctx context.Context, next exercise.State) error {
	o.pause.reach(wire.PauseAtSave)
	err := o.store.Save(ctx, next)
	emit(wire.Event{Kind: wire.Saved, Text: describe(next), Error: errorText(err)})
	return err
}

// describe returns the balance in a state. The learner may have removed that field.
func describe(state exercise.State) string {
	var fields struct{ Balance *int64 }
	if text, err := json.Marshal(state); err != nil || json.Unmarshal(text, &fields) != nil || fields.Balance == nil {
		return "the state"
	}
	return fmt.Sprint("$", *fields.Balance)
}
