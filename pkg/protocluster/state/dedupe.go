package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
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

// lateReply makes the actor save a reply that was sent from outside a step.
type lateReply struct{ grains.Private }

// deduplicate passes a request with a key to the handler, unless it is a duplicate.
func (a *activation) deduplicate(ctx actor.Context, next actor.ReceiveFunc) {
	key, alias := ctx.Header(grains.Key), ctx.Header(grains.KeyAlias)
	c, current := a.calls.newCall(ctx, key), cmp.Or(a.calls.inProgress(key), a.calls.inProgress(alias))
	switch {
	case current == nil:
	case current.first.Envelope().Meta == ctx.Envelope().Meta: // the handler stashed it
		current.request = a.currentRequest()
		current.request.call = current
		a.handle(ctx, next)
		return
	case current.Request != c.Request && !sameRequest(current.Request, ctx):
		a.answerRepeat(ctx, c, grains.ErrKeyReused)
		return
	default:
		a.filterRepeat(ctx, c, func() { current.duplicates = append(current.duplicates, ctx.Sender()) })
		return
	}
	stored, err := a.calls.findReply(ctx, c.Key, a.state.version)
	if err == nil && stored.Key == "" && alias != "" {
		stored, err = a.calls.findReply(ctx, digest([]byte(alias)), a.state.version)
	}
	switch {
	case err != nil:
		why := fmt.Errorf("%w: look up the idempotency key: %w", actor.ErrNotDelivered, &saveError{err})
		ctx.System().Send(ctx.Sender(), &actor.RejectedError{Reason: why})
	case stored.Key == "":
		a.calls.begin(c, a.currentRequest())
		a.handle(ctx, next)
	case stored.Request != "" && stored.Request != c.Request && !sameRequest(stored.Request, ctx):
		a.answerRepeat(ctx, c, grains.ErrKeyReused)
	default:
		a.answerRepeat(ctx, c, decodeReply(a.client.node.Remote().Types(), stored.Payload))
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
		a.calls.remove(c)
	}
}

// A callTable tracks an activation's requests that have an idempotency key: those in progress,
// and those whose reply is stored. Only intercept may be called from outside the actor.
type callTable struct {
	client    *storeClient
	retention time.Duration // zero unless the kind uses Deduplicate
	keys      keyIndex

	mu      sync.Mutex
	active  map[string]*call // calls in progress, by key
	answers []*call          // those that have a reply
	pruned  time.Time        // when expired calls were last removed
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

	answer *heldReply // guarded by callTable.mu
}

// nilType is the Payload.Type of a nil reply, which has no encoding.
const nilType = "nil"

// noReply returns the response to a duplicate whose original may have had an effect but left
// no reply.
func noReply(retryAfter time.Duration) error {
	return &actor.RejectedError{RetryAfter: retryAfter, Reason: fmt.Errorf(
		"%w: an earlier request with this idempotency key was interrupted, forwarded or erased", actor.ErrUnknownOutcome)}
}

func (t *callTable) newCall(ctx actor.Context, key string) *call {
	generated := ctx.Header(grains.Generated)
	c := &call{key: key, first: ctx, optional: generated == grains.FirstAttempt}
	c.Key, c.Expires = digest([]byte(key)), time.Now().Add(t.retention)
	if generated == "" {
		c.Request = requestDigest(ctx)
	} else if deadline, ok := ctx.Deadline(); ok {
		c.Expires = deadline.Add(generatedGrace)
	}
	c.Expires = c.Expires.Truncate(time.Millisecond)
	return c
}

// inProgress returns the call in progress with the given key, or nil.
func (t *callTable) inProgress(key string) *call {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.active[key]
}

// begin registers c as the call of r.
func (t *callTable) begin(c *call, r *request) {
	c.request, r.call = r, c
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.active == nil {
		t.active = make(map[string]*call)
	}
	if now := time.Now(); now.Sub(t.pruned) > generatedGrace { // a handler may never reply
		t.pruned = now
		maps.DeleteFunc(t.active, func(_ string, old *call) bool { return old.answer == nil && old.Expires.Before(now) })
	}
	t.active[c.key] = c
}

// remove ends c without storing a reply.
func (t *callTable) remove(c *call) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.active, c.key)
}

// intercept holds the first reply to a call until it has been stored, and reports
// whether r is such a reply.
func (t *callTable) intercept(from actor.Context, r heldReply) bool {
	if t.retention == 0 {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.active[from.Header(grains.Key)]
	first := c != nil && c.answer == nil && c.first.Envelope().Meta == from.Envelope().Meta
	if first {
		c.answer, t.answers = new(r), append(t.answers, c)
	}
	return first
}

// answered returns the calls that have a reply.
func (t *callTable) answered() []*call {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.answers)
}

// eraseAnswers keeps the replies of earlier requests in the batch from being stored. The current
// request may be nil.
func (t *callTable) eraseAnswers(current *request) {
	for _, c := range t.answered() {
		c.erased = current == nil || c != current.call
	}
}

// addReplies adds the batch's replies to c. A call that has no reply yet, or whose handler is
// still running, is stored without one if it may have contributed to c. That way, it is not
// executed again even if the actor crashes before it replies. The changed argument reports
// whether c has any effect without the replies.
func (t *callTable) addReplies(c *Change, changed bool, steps []step, unfinished *request) error {
	if t.retention == 0 {
		return nil
	}
	add := func(k *call, r Reply) {
		k.begun, c.Replies = true, append(c.Replies, r)
		t.keys.add(r)
	}
	for _, k := range t.answered() {
		if k.finished || unfinished != nil && k == unfinished.call {
			continue
		}
		k.finished = true
		_, rejected := k.answer.message.(*actor.RejectedError)
		if rejected || k.optional && !changed && !k.begun && k.request.pending == 0 { // a continuation may yet change the state
			continue
		}
		r, err := k.encodeReply(t.client.node.Remote().Types())
		if err != nil {
			return err
		}
		add(k, r)
	}
	for _, s := range steps {
		if k := s.call; changed && k != nil && !k.begun && !k.finished {
			add(k, k.Reply)
		}
	}
	return nil
}

// release sends the replies that have just been saved, and ends their calls.
func (t *callTable) release(ctx actor.Context) {
	if t.retention == 0 {
		return
	}
	var finished []*call
	t.mu.Lock()
	t.answers = slices.DeleteFunc(t.answers, func(c *call) bool {
		if c.finished {
			finished = append(finished, c)
			delete(t.active, c.key)
		}
		return c.finished
	})
	late := len(t.answers) > 0 // sent by a goroutine during the save
	t.mu.Unlock()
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

// abandon tells the callers that are still waiting that no reply will come.
func (t *callTable) abandon(ctx actor.Context) {
	var waiting []*actor.PID
	t.mu.Lock()
	for _, c := range t.active {
		if waiting = append(waiting, c.duplicates...); c.answer != nil {
			waiting = append(waiting, c.answer.caller)
		}
	}
	t.active, t.answers = nil, nil
	t.mu.Unlock()
	for _, caller := range waiting {
		if caller.IsFuture() {
			_ = ctx.System().TrySend(caller, noReply(0)) // fails if the caller already has an error
		}
	}
}

// encodeReply returns the Reply to store for c, which has an answer.
func (c *call) encodeReply(types *remote.Types) (r Reply, err error) {
	r = c.Reply
	switch m := c.answer.message; {
	case c.erased:
		r.Request = ""
	case c.answer.forwarded:
	case m == nil:
		r.Payload.Type = nilType
	default:
		if r.Payload.Type, r.Payload.Data, err = types.Encode(m); err != nil {
			return r, fmt.Errorf("the reply cannot be stored: %v", err) //nolint:errorlint // err is not about the request
		}
	}
	return r, nil
}

// decodeReply returns the response to a duplicate of a request that stored p.
func decodeReply(types *remote.Types, p Payload) any {
	switch p.Type {
	case "":
		return noReply(time.Second)
	case nilType:
		return nil
	}
	reply, err := types.Decode(p.Type, p.Data)
	if err != nil {
		return fmt.Errorf("state: the request was already executed, but its stored reply is unreadable: %w", err)
	}
	return reply
}
