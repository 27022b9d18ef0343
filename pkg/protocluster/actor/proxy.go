package actor

import "errors"

// A proxySender takes the place of a request's sender, so that package state sees the reply before the caller does. It is a future,
// so any actor that gets the request can reply to it, even after a Forward.
type proxySender struct {
	future Future
	// original has only its sender set. Deadlock detection and cancellation follow it to the real caller. The future points to it, and
	// both are in one struct to share an allocation.
	original requester
}

// WithProxySender returns a copy of c whose sender is a proxySender. The reply goes to onReply, and not to the original sender. If
// onReply sends it on, the caller gets the same result as without the proxy.
func (internals) WithProxySender(c Context, onReply func(reply any)) Context {
	proxy := new(proxySender)
	proxy.original.sender = c.sender

	f := &proxy.future
	f.system = c.cell.system
	f.pid.Address = c.sender.Address // the request still appears to come from the caller's node
	f.pid.future = f
	f.state.Store(proxied)
	f.requester.Store(&proxy.original)
	f.onComplete = func(reply any, err error) {
		if err != nil {
			reply = replyFor(err)
		}
		onReply(reply)
	}

	c.sender = &f.pid
	return c
}

// originalSender returns the sender that p replaces, or p itself if it is not a pending proxySender. Proxies can be nested.
func (p *PID) originalSender() *PID {
	for {
		f := FutureOf(p)
		if f == nil {
			return p
		}
		requester := f.requester.Load()
		isProxy := requester != nil && requester.cell == nil // the requester of any other future is an actor
		if !isProxy {
			return p
		}
		p = requester.sender
	}
}

// replyFor is the inverse of [Future.Complete] for errors: it returns the reply that makes a future fail with err.
//
// Complete reads an error in one of two ways. A RejectedError that no caller has received yet means that the library has failed this
// request. Any other error is the actor's own reply, and is wrapped in a ReplyError. That includes a RejectedError that [received] has
// marked, which a handler may have got from a request of its own.
func replyFor(err error) error {
	switch e := err.(type) { //nolint:errorlint // only the outermost error describes the request
	case *ReplyError:
		if _, isRejection := e.Err.(*RejectedError); isRejection { //nolint:errorlint // as above
			return e // the handler has returned the rejection of another request, which must not pass for a rejection of this one
		}
		return e.Err
	case *RejectedError:
		// The proxy has received e, which marked it. The real caller must still see a rejection of its own request.
		unmarked := &RejectedError{Reason: e.Reason, RetryAfter: e.RetryAfter}
		return unmarked
	}

	failedInLibrary := errors.Is(err, ErrNotDelivered) || errors.Is(err, ErrUnknownOutcome)
	if failedInLibrary {
		return &RejectedError{Reason: err}
	}
	return err
}
