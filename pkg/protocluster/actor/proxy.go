package actor

import "errors"

// WithProxySender returns a copy of c whose sender is a new future that stands in for c's sender. However
// that future is completed, then receives the message that would complete the original in the
// same way. The stand-in has the original's address, and deadlock detection and cancellation
// see through it.
func (internals) WithProxySender(c Context, then func(reply any)) Context {
	both := &struct {
		future    Future
		requester requester
	}{Future{system: c.cell.system}, requester{sender: c.sender}}
	f := &both.future
	f.pid.Address, f.pid.future = c.sender.Address, f
	f.state.Store(proxied)
	f.requester.Store(&both.requester)
	f.onComplete = func(value any, err error) {
		if err != nil {
			value = replyFor(err)
		}
		then(value)
	}
	c.sender = &f.pid
	return c
}

// replyFor returns the reply that makes a future fail with err.
func replyFor(err error) error {
	switch e := err.(type) { //nolint:errorlint // only the outermost error describes the request
	case *ReplyError:
		if _, passedOn := e.Err.(*RejectedError); passedOn { //nolint:errorlint // as above
			return e
		}
		return e.Err
	case *RejectedError:
		return &RejectedError{Reason: e.Reason, RetryAfter: e.RetryAfter}
	}
	if errors.Is(err, ErrNotDelivered) || errors.Is(err, ErrUnknownOutcome) {
		return &RejectedError{Reason: err}
	}
	return err
}

// originalSender returns the PID that p stands in for, or p itself if it is not a pending relay.
func (p *PID) originalSender() *PID {
	for f := FutureOf(p); f != nil; f = FutureOf(p) {
		a := f.requester.Load()
		if a == nil || a.cell != nil {
			break
		}
		p = a.sender
	}
	return p
}
