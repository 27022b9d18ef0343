package main

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/protocluster/workshop/internal/labmember"
	"github.com/protocluster/workshop/internal/wholewire"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// A walletHost runs your Wallet in the parts lab. The only one is in wallet.go.
type walletHost interface {
	newAdapter() depositor
	reload(ctx context.Context) (reply wholewire.Event)
}

// A depositor handles the deposits of one activation.
type depositor interface {
	deposit(ctx context.Context, c wholewire.Command) (reply wholewire.Event)
}

// deposit makes one call to the wallet's actor, with the command as its message. It is the lab that retries.
func (s *scene) deposit(ctx context.Context, c wholewire.Command) {
	<-s.started
	ctx, cancel := withTimeout(ctx, c.Timeout)
	defer cancel()

	message, _ := json.Marshal(c) //nolint:errchkjson // it has no times
	text, err := s.member.Call(ctx, parseIdentity(wholewire.Wallet), string(message))

	var reply wholewire.Event
	if err == nil {
		err = json.Unmarshal([]byte(text), &reply)
	}
	if err != nil {
		reply = wholewire.Event{Error: labmember.ErrorText(err), Unknown: errors.Is(err, actor.ErrUnknownOutcome)}
	}
	s.env.lab.Reply(c, reply)
}

// receiveDeposit passes the message of [scene.deposit] to d, and returns the reply as text.
func receiveDeposit(d depositor, message string) string {
	var c wholewire.Command
	if err := json.Unmarshal([]byte(message), &c); err != nil {
		return err.Error()
	}
	reply, _ := json.Marshal(d.deposit(context.Background(), c)) //nolint:errchkjson // its time is zero
	return string(reply)
}
