// Package ask is the exercise Ask: request-response messaging with a timeout.
package ask

import (
	"context"
)

// Request is the message that Ask posts to an actor. It carries the caller's message and
// a way to reply. Only Ask creates Requests.
type Request struct {
	Message any
	answer  context.CancelCauseFunc
}

// answer is the cancellation cause of a request that received a reply.
type answer struct{ reply any }

func (*answer) Error() string { return "answered" }

// Reply sends reply to the caller without blocking. Only the first reply is delivered.
// Later replies are dropped, as is a reply to a caller that has stopped waiting.
func (r *Request) Reply(reply any) {
	r.answer(&answer{reply})
}

// Ask posts a *Request containing message and returns the reply. If post fails, Ask
// returns its error. If ctx is done before the reply arrives, Ask returns ctx.Err(). If
// ctx is already done, Ask posts nothing.
func Ask(ctx context.Context, post func(message any) error, message any) (any, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	answered, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r := &Request{Message: message, answer: cancel}
	if err := post(r); err != nil {
		return nil, err
	}
	<-answered.Done()
	if a, ok := context.Cause(answered).(*answer); ok { //nolint:errorlint // the cause is never wrapped
		return a.reply, nil
	}
	return nil, ctx.Err()
}
