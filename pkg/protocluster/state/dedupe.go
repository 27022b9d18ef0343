package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// generatedGrace is how long a generated key is kept after its request's deadline. It allows
// for clock skew and for attempts that were delayed in the network.
const generatedGrace = time.Minute

// Deduplicate makes a kind execute each request at most once per idempotency key. The reply or
// error is stored in the same transaction as the request's changes, and a repeated request
// receives it without running the handler. Replies are kept for retention; zero means 24 hours.
// The option must follow [Keep] or [KeepJournal], and cannot be combined with Type.Manual.
//
// A duplicate that arrives while the first request is in progress waits for its reply. Using a
// key for a different request fails with [cluster.ErrKeyReused]. Unless the caller passes
// [cluster.WithIdempotencyKey], the cluster generates a key and retries unknown outcomes
// itself. A handler whose changes were not saved runs again, so its effects outside the store
// must be safe to repeat.
//
// Replies must be of types that can be sent to another node. Expired replies are deleted by
// the kind returned by [Reminders].
func Deduplicate(retention time.Duration) cluster.KindOption {
	return keeperOption("Deduplicate", func(kind *cluster.Kind, k *keeper) error {
		if retention < 0 {
			return errors.New("the retention is negative; use 0 for the default of 24 hours")
		}
		k.retention = cmp.Or(retention, 24*time.Hour)
		kind.Props = kind.Props.With(actor.WithValue(grains.Deduplicates{}, true))
		return k.noEffects
	})
}

// A call is a request with an idempotency key. It is in progress until its reply is sent.
type call struct {
	Reply

	key        string
	first      actor.Context // the attempt that the handler received
	request    *request      // tracks the steps of that attempt
	duplicates []*actor.PID  // callers of later attempts
	optional   bool          // it has no earlier attempt, and need not be stored if it changes nothing
	begun      bool          // it is stored, at least without its reply
	erased     bool          // its reply must not be stored
	finished   bool          // its reply is part of a save, or need not be stored

	answer *heldReply // guarded by activation.mu
}

// lateReply makes the actor save a reply that was sent from outside a step.
type lateReply struct{ grains.Private }

// nilType is the Payload.Type of a nil reply, which has no encoding.
const nilType = "nil"

// noReply returns the response to a duplicate whose original may have had an effect but left
// no reply.
func noReply(retryAfter time.Duration) error {
	return &actor.RejectedError{RetryAfter: retryAfter, Reason: fmt.Errorf(
		"%w: an earlier request with this idempotency key was interrupted, forwarded or erased", actor.ErrUnknownOutcome)}
}

// deduplicate passes a request with a key to the handler, unless it is a duplicate.
func (a *activation) deduplicate(ctx actor.Context, next actor.ReceiveFunc) {
	key := ctx.Header(grains.Key)
	c := a.newCall(ctx, key)
	a.mu.Lock()
	current := a.calls[key]
	a.mu.Unlock()
	switch {
	case current == nil:
	case current.first.Envelope().Meta == ctx.Envelope().Meta: // the handler stashed it
		current.request = a.currentRequest()
		current.request.call = current
		a.handle(ctx, next)
		return
	case current.Request != c.Request:
		a.answerRepeat(ctx, c, grains.ErrKeyReused)
		return
	default:
		a.filterRepeat(ctx, c, func() { current.duplicates = append(current.duplicates, ctx.Sender()) })
		return
	}
	switch stored, err := a.findReply(ctx, c.Key); {
	case err != nil:
		why := fmt.Errorf("%w: look up the idempotency key: %w", actor.ErrNotDelivered, &saveError{err})
		ctx.System().Send(ctx.Sender(), &actor.RejectedError{Reason: why})
	case stored.Key == "":
		a.begin(c)
		a.handle(ctx, next)
	case stored.Request != "" && stored.Request != c.Request:
		a.answerRepeat(ctx, c, grains.ErrKeyReused)
	default:
		a.answerRepeat(ctx, c, a.decodeReply(stored.Payload))
	}
}

// answerRepeat responds to the duplicate c. The reply reveals no unsaved state, so it is not held.
func (a *activation) answerRepeat(ctx actor.Context, c *call, reply any) {
	a.filterRepeat(ctx, c, func() { ctx.System().Send(ctx.Sender(), reply) })
}

// filterRepeat calls accept unless an incoming filter rejects the duplicate c. A duplicate with
// a generated key skips the filters, because it belongs to a call that they have accepted.
func (a *activation) filterRepeat(ctx actor.Context, c *call, accept func()) {
	filters, _ := ctx.Value(grains.Filters{}).(func(actor.ReceiveFunc) actor.ReceiveFunc)
	if filters == nil || c.Request == "" {
		accept()
		return
	}
	a.handle(ctx, func(ctx actor.Context) {
		a.readOnly = true
		accepted := false
		filters(func(actor.Context) { accepted = true })(ctx)
		if accepted {
			accept()
		}
	})
}

// SkipReply implements grains.ReplyStore. It keeps a rejected caller from using up a key. The
// rejection of a generated key is still stored, because an earlier attempt may yet arrive.
func (k *keeper) SkipReply(ctx context.Context) {
	a := of(ctx)
	if a == nil || a.request == nil {
		return
	}
	if c := a.request.call; c != nil && c.Request != "" && !c.begun && len(c.duplicates) == 0 {
		a.request.call = nil
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.calls, c.key)
	}
}

func (a *activation) newCall(ctx actor.Context, key string) *call {
	generated := ctx.Header(grains.Generated)
	c := &call{key: key, first: ctx, optional: generated == grains.FirstAttempt}
	c.Key, c.Expires = digest([]byte(key)), time.Now().Add(a.retention)
	if generated == "" {
		c.Request = requestDigest(ctx)
	} else if deadline, ok := ctx.Deadline(); ok {
		c.Expires = deadline.Add(generatedGrace)
	}
	c.Expires = c.Expires.Truncate(time.Millisecond)
	return c
}

// begin registers c as the current request's call.
func (a *activation) begin(c *call) {
	c.request = a.currentRequest()
	c.request.call = c
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.calls == nil {
		a.calls = make(map[string]*call)
	}
	if now := time.Now(); now.Sub(a.callsPruned) > generatedGrace { // a handler may never reply
		a.callsPruned = now
		maps.DeleteFunc(a.calls, func(_ string, old *call) bool { return old.answer == nil && old.Expires.Before(now) })
	}
	a.calls[c.key] = c
}

// decodeReply returns the response to a duplicate of a request that stored p.
func (a *activation) decodeReply(p Payload) any {
	switch p.Type {
	case "":
		return noReply(time.Second)
	case nilType:
		return nil
	}
	reply, err := a.client.node.Remote().Types().Decode(p.Type, p.Data)
	if err != nil {
		return fmt.Errorf("state: the request was already executed, but its stored reply is unreadable: %w", err)
	}
	return reply
}

// interceptAnswer holds the first reply to a call until it has been stored, and reports
// whether r is such a reply.
func (a *activation) interceptAnswer(from actor.Context, r heldReply) bool {
	if a.retention == 0 {
		return false
	}
	a.mu.Lock()
	c := a.calls[from.Header(grains.Key)]
	first := c != nil && c.answer == nil && c.first.Envelope().Meta == from.Envelope().Meta
	if first {
		c.answer, a.answers = new(r), append(a.answers, c)
	}
	a.mu.Unlock()
	return first
}

// answered returns the calls that have a reply.
func (a *activation) answered() []*call {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.answers)
}

// eraseAnswers keeps the replies of earlier requests in the batch from being stored.
func (a *activation) eraseAnswers() {
	for _, c := range a.answered() {
		c.erased = c != a.currentRequest().call
	}
}

// addReplies adds the batch's replies to c. A call that has no reply yet, or whose handler is
// still running, is stored without one if it may have contributed to c. That way, it is not
// executed again even if the actor crashes before it replies.
func (a *activation) addReplies(c *Change, unfinished *request) error {
	if a.retention == 0 {
		return nil
	}
	changed := a.erase || !c.Keep || c.attachments() > 0
	add := func(k *call, r Reply) {
		k.begun, c.Replies = true, append(c.Replies, r)
		a.keys.add(r)
	}
	for _, k := range a.answered() {
		if k.finished || unfinished != nil && k == unfinished.call {
			continue
		}
		k.finished = true
		_, rejected := k.answer.message.(*actor.RejectedError)
		if rejected || k.optional && !changed && !k.begun && k.request.pending == 0 { // a continuation may yet change the state
			continue
		}
		r, err := a.encodeReply(k)
		if err != nil {
			return err
		}
		add(k, r)
	}
	for _, s := range a.steps {
		if k := s.call; changed && k != nil && !k.begun && !k.finished {
			add(k, k.Reply)
		}
	}
	return nil
}

// encodeReply returns the Reply to store for c, which has an answer.
func (a *activation) encodeReply(c *call) (r Reply, err error) {
	r = c.Reply
	switch m := c.answer.message; {
	case c.erased:
		r.Request = ""
	case c.answer.forwarded:
	case m == nil:
		r.Payload.Type = nilType
	default:
		if r.Payload.Type, r.Payload.Data, err = a.client.node.Remote().Types().Encode(m); err != nil {
			return r, fmt.Errorf("the reply cannot be stored: %v", err) //nolint:errorlint // err is not about the request
		}
	}
	return r, nil
}

// releaseAnswers sends the replies that have just been saved, and ends their calls.
func (a *activation) releaseAnswers(ctx actor.Context) {
	if a.retention == 0 {
		return
	}
	var finished []*call
	a.mu.Lock()
	a.answers = slices.DeleteFunc(a.answers, func(c *call) bool {
		if c.finished {
			finished = append(finished, c)
			delete(a.calls, c.key)
		}
		return c.finished
	})
	late := len(a.answers) > 0 // sent by a goroutine during the save
	a.mu.Unlock()
	for _, c := range finished {
		c.answer.send()
		c.request.answered = true
		reply := c.answer.message
		if c.answer.forwarded {
			reply = noReply(time.Second)
		}
		for _, caller := range c.duplicates {
			ctx.System().Send(caller, reply)
		}
	}
	if late {
		ctx.System().Send(ctx.Self(), lateReply{})
	}
}

// abandonCalls tells the callers that are still waiting that no reply will come.
func (a *activation) abandonCalls(ctx actor.Context) {
	var waiting []*actor.PID
	a.mu.Lock()
	for _, c := range a.calls {
		if waiting = append(waiting, c.duplicates...); c.answer != nil {
			waiting = append(waiting, c.answer.caller)
		}
	}
	a.calls, a.answers = nil, nil
	a.mu.Unlock()
	for _, caller := range waiting {
		if caller.IsFuture() {
			_ = ctx.System().TrySend(caller, noReply(0)) // fails if the caller already has an error
		}
	}
}
