// Package ask is the exercise Ask: request-response messaging with a timeout.
package ask

import (
	"context"

	"github.com/protocluster/workshop/chapters/todo"
)

// Request is the message that Ask posts to an actor. It carries the caller's message and
// a way to reply. Only Ask creates Requests.
type Request struct {
	Message any
	// Add your fields here.
}

// Reply sends reply to the caller without blocking. Only the first reply is delivered.
// Later replies are dropped, as is a reply to a caller that has stopped waiting.
func (r *Request) Reply(reply any) {
	// Add your code here.
}

// Ask posts a *Request containing message and returns the reply. If post fails, Ask
// returns its error. If ctx is done before the reply arrives, Ask returns ctx.Err(). If
// ctx is already done, Ask posts nothing.
func Ask(ctx context.Context, post func(message any) error, message any) (any, error) {
	return nil, todo.Error("1.4")
}
