package processes

import (
	"context"
	"errors"
	"fmt"
	"time"

	once "github.com/protocluster/workshop/chapters/chapter3/05_once"
	remotespawn "github.com/protocluster/workshop/chapters/chapter3/06_remotespawn"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// attemptTimeout is the timeout for each attempt of a request.
const attemptTimeout = 250 * time.Millisecond

// targeted pairs a message with its target, for passing through a once.Client.
type targeted struct {
	to      *actor.PID
	message any
}

// Do sends a request to an actor created with [PropsOnce], and retries until it gets a
// reply or ctx is done. The request is executed at most once, no matter how often it is
// sent. If the actor replies with an error, Do returns it as its error result.
func (r *Remote) Do(ctx context.Context, to *actor.PID, message any) (any, error) {
	reply, err := r.client.Do(ctx, targeted{to, message})
	if replyErr, ok := reply.(error); ok {
		return nil, replyErr
	}
	return reply, err
}

// try makes one attempt. An error from the actor is returned as a reply, so that it is
// not retried.
func (r *Remote) try(ctx context.Context, request once.Request) (any, error) {
	e, _ := request.Message.(targeted)
	if spawn, ok := e.message.(remotespawn.Request); ok {
		spawn.ID = fmt.Sprintf("%s/%d", request.Client, request.Number)
		e.message = spawn
	} else {
		request.Message = e.message
		e.message = request
	}
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	reply, err := r.system.Ask(ctx, e.to, e.message)
	if answer, ok := errors.AsType[*actor.ReplyError](err); ok {
		return answer, nil
	}
	return reply, err
}

// PropsOnce returns Props for an actor that deduplicates the requests sent by
// [Remote.Do]. It calls start once per actor instance to obtain the function that
// executes requests, one at a time.
func PropsOnce(start func() (execute func(message any) any)) *actor.Props {
	return actor.PropsFromProducer(func() actor.Actor {
		window, execute := once.NewWindow(), start()
		return actor.ReceiveFunc(func(ctx actor.Context) {
			request, ok := ctx.Message().(once.Request)
			if !ok {
				return
			}
			if reply, err := window.Handle(request, execute); err != nil {
				ctx.Respond(err)
			} else {
				ctx.Respond(reply)
			}
		})
	})
}
