package actor

import "errors"

// A proxySender intercepts the reply to a request. Package state needs that, because it must save a grain's state before the caller
// sees the reply:
//
//  1. Before the handler runs, package state calls WithProxySender, which replaces the request's sender with a proxy.
//  2. The handler replies to its sender as usual. The proxy is a Future, so the reply completes it.
//  3. The Future passes the reply to a callback of package state, which later sends it to the original sender.
//
// That also works if the handler forwards the request to another actor, because any actor can reply to a Future.
type proxySender struct {
	future Future

	// original records the sender that the proxy replaces, so that deadlock detection and cancellation can find the real caller.
	// A Future's requester normally describes the actor that has made the request. This one has only its sender field set.
	// It is a field of the proxy so that both take one allocation.
	original requester
}

// WithProxySender returns a copy of c whose sender is a proxySender. The reply goes to onReply, and not to the original sender. If
// onReply sends it on, the caller gets the same result as without the proxy.
//
// Like all methods of internals, it is available only to the library's own packages.
func (internals) WithProxySender(c Context, onReply func(reply any)) Context {
	proxy := new(proxySender)
	proxy.original.sender = c.sender

	f := &proxy.future
	f.system = c.cell.system
	f.pid.Address = c.sender.Address // the request still appears to come from the caller's node
	f.pid.future = f                 // a message to this PID completes f
	f.state.Store(proxied)           // marks f as a proxy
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

// originalSender returns the sender that the proxy p replaces, and follows nested proxies to the end. If p is not a proxy, or
// already has its reply, it returns p itself.
func (p *PID) originalSender() *PID {
	for {
		f := FutureOf(p)
		if f == nil {
			return p
		}

		requester := f.requester.Load()                      // nil once f is complete
		isProxy := requester != nil && requester.cell == nil // only a proxy's requester has no actor
		if !isProxy {
			return p
		}
		p = requester.sender
	}
}

// replyFor turns the error with which a proxy's Future has failed back into the reply that caused it. Sending that reply to the
// original sender makes the caller's Future fail in the same way.
//
// The caller must be able to tell two cases apart, because it may retry a request that never ran:
//
//   - The library has failed the request, for example because a mailbox was full. That reply is a RejectedError.
//   - The handler has replied with an error. That reply is the error itself, which a Future wraps in a ReplyError.
func replyFor(err error) error {
	switch e := err.(type) { //nolint:errorlint // only the outermost error describes the request
	case *ReplyError:
		// A handler may reply with the rejection of a request that it has made itself. That stays wrapped, or the caller would
		// conclude that its own request was rejected.
		if _, isRejection := e.Err.(*RejectedError); isRejection { //nolint:errorlint // as above
			return e
		}
		return e.Err
	case *RejectedError:
		// A Future marks a rejection as received, after which it counts as an ordinary error if it is sent as a reply. This one
		// does concern the caller's request, so send a copy without the mark, which is the field original.
		return &RejectedError{Reason: e.Reason, RetryAfter: e.RetryAfter}
	}

	failedInLibrary := errors.Is(err, ErrNotDelivered) || errors.Is(err, ErrUnknownOutcome)
	if failedInLibrary {
		return &RejectedError{Reason: err}
	}
	return err
}
