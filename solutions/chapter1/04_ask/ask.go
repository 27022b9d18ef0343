// Package ask is the exercise Ask: request-response messaging with a timeout.
package ask

import "context"

// Request is the message that Ask posts to an actor. It carries the caller's message and
// a way to reply. Only Ask creates Requests.
type Request struct {
	Message any
	reply   chan any
}

// replyBuffer is the capacity of the reply channel. Only the first reply is kept.
const replyBuffer = 1

// Reply sends reply to the caller without blocking. Only the first reply is delivered.
// Later replies are dropped, as is a reply to a caller that has stopped waiting.
func (r *Request) Reply(reply any) {
	select {
	case r.reply <- reply:
	default: // an earlier reply is already buffered
	}
}

// Ask posts a *Request containing message and returns the reply. If post fails, Ask
// returns its error. If ctx is done before the reply arrives, Ask returns ctx.Err(). If
// ctx is already done, Ask posts nothing.
func Ask(ctx context.Context, post func(message any) error, message any) (any, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	r := &Request{Message: message, reply: make(chan any, replyBuffer)}
	if err := post(r); err != nil {
		return nil, err
	}
	select {
	case reply := <-r.reply:
		return reply, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
