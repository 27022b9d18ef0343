package lookup_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	lookup "github.com/protocluster/workshop/chapters/chapter4/04_lookup"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// A request is one caller's call of Locate or Serve, in the model.
type request struct {
	number  int
	method  string
	id      cluster.Identity
	timeout time.Duration // zero means none, and a negative one has expired before the call

	ctx    context.Context
	cancel context.CancelCauseFunc
	awaits *call // the call whose result it must return; nil if it gave up before it caused one

	done chan outcome
	outcome
}

// outcome is what a lookup has returned.
type outcome struct {
	returned bool
	pid      *actor.PID
	err      error
}

// errCause is the cause of a context that is done. It differs from ctx.Err().
var errCause = errors.New("the user went away")

// callerKey is the key of a request in its context.
type callerKey struct{}

// caller returns the request whose context c received, or nil.
func (c *call) caller() *request {
	r, _ := c.ctx.Value(callerKey{}).(*request)
	return r
}

func (r *request) String() string { return fmt.Sprint("caller ", r.number) }

// begin makes the call on a new goroutine, and waits until it has returned or blocked.
func (r *request) begin(p *story.Play, l *lookup.Locator) {
	r.ctx, r.cancel = context.WithCancelCause(context.WithValue(p.Ctx, callerKey{}, r))
	release := func() {}
	if r.timeout != 0 {
		r.ctx, release = context.WithTimeoutCause(r.ctx, r.timeout, errCause)
	}
	context.AfterFunc(p.Ctx, release)

	switch {
	case r.timeout < 0:
		p.Note("%v: %s(%s), with a context that is done", r, r.method, r.id)
	case r.timeout > 0:
		p.Note("%v: %s(%s), with a timeout of %v", r, r.method, r.id, r.timeout)
	default:
		p.Note("%v: %s(%s)", r, r.method, r.id)
	}

	method := l.Locate
	if r.method == "Serve" {
		method = l.Serve
	}
	r.done = make(chan outcome, 1)
	p.Go(func() {
		pid, err := method(r.ctx, r.id)
		r.done <- outcome{true, pid, err}
	})
	story.Advance(0)
	r.update()
}

// update records the outcome of r, if it has returned.
func (r *request) update() {
	select {
	case r.outcome = <-r.done:
	default:
	}
}

func (r *request) result() string {
	if !r.returned {
		return "still waiting"
	}
	return describe(r.pid, r.err)
}

// matches reports whether r has returned the result of c. It may have wrapped the error.
func (r *request) matches(c *call) bool {
	if _, moved := errors.AsType[*cluster.MovedError](c.err); moved {
		return r.result() == c.result()
	}
	return errors.Is(r.err, c.err) && (c.err != nil || r.pid.Equal(c.pid))
}
