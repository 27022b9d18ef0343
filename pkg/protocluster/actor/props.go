package actor

import (
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// Props describes how to create and run an actor. It is immutable and holds no actor
// state, so one value can be used for many actors. [Props.With] returns a modified copy.
type Props struct {
	*common // nil in the zero Props

	leaseCheck leaseCheck
	value      value
	fence      Token
}

// common holds the settings that many Props share, which makes it cheap for each virtual
// actor to have its own Props. It is copied on write; see Props.own.
type common struct {
	mailboxLimit     int
	senders          []func(next SendFunc) SendFunc
	producer         func() Actor
	supervisor       *Strategy // for the children; nil means the zero Strategy
	receiveTimeout   time.Duration
	receivers        []func(next ReceiveFunc) ReceiveFunc
	spawners         []func(next SpawnFunc) SpawnFunc
	lifecycle        func(ctx Context, next ReceiveFunc)
	handoff          *mailboxHandoff // nil unless there is an AfterStop hook, or the actor is virtual
	onUnclaimedReply func(ctx Context, reply any) (taken bool)
	reentry          func(ctx Context, then grains.Continuation) grains.Continuation
	shedding         *grains.Shedding // nil unless the actor is virtual
	poisonChildren   bool             // a PoisonPill is passed on to the children
	incomplete       bool             // one of the options was nil
}

// value is a node in a linked list of context values.
type value struct {
	key, val any
	before   *value // the previously added value, or nil
}

// get returns the earliest value that was set for key, or nil.
func (v *value) get(key any) (val any) {
	for ; v != nil; v = v.before {
		if v.key == key {
			val = v.val
		}
	}
	return val
}

// A SendFunc sends e to an actor on behalf of the actor whose context is from.
type SendFunc func(from Context, to *PID, e Envelope)

// A SpawnFunc starts a child of the actor whose context is from. If name is empty, a
// unique one is generated.
type SpawnFunc func(from Context, p *Props, name string) (*PID, error)

// A PropsOption configures [Props].
type PropsOption func(*Props)

// PropsFromProducer returns Props for actors created by produce. It is called once for
// each spawn and each restart, on a worker goroutine and possibly after Spawn has
// returned.
func PropsFromProducer(produce func() Actor, opts ...PropsOption) *Props {
	return (&Props{common: &common{producer: produce}}).With(opts...)
}

// PropsFromFunc returns Props for actors that handle messages with receive and have no
// state of their own.
func PropsFromFunc(receive func(ctx Context), opts ...PropsOption) *Props {
	if receive == nil {
		return PropsFromProducer(nil, opts...)
	}
	return PropsFromProducer(func() Actor { return ReceiveFunc(receive) }, opts...)
}

// With returns a copy of p with opts applied.
func (p *Props) With(opts ...PropsOption) *Props { return p.Into(new(Props), opts...) }

// Into copies p to q, applies opts and returns q. q must not be in use.
func (p *Props) Into(q *Props, opts ...PropsOption) *Props {
	*q = *p
	for _, opt := range opts {
		if opt == nil {
			q.own().incomplete = true
			continue
		}
		opt(q)
	}
	return q
}

// own gives p a private copy of its shared settings and returns the copy.
func (p *Props) own() *common {
	own := new(common)
	if p.common != nil {
		*own = *p.common
	}
	own.senders = slices.Clip(own.senders)
	own.receivers = slices.Clip(own.receivers)
	own.spawners = slices.Clip(own.spawners)
	p.common = own
	return own
}

// Validate returns an error if p cannot be used to spawn an actor. Spawning performs the
// same check.
func (p *Props) Validate() error {
	switch {
	case p == nil:
		return errors.New("nil Props; create them with PropsFromProducer or PropsFromFunc")
	case p.common == nil || p.producer == nil:
		return errors.New("Props have no function; pass a non-nil function to PropsFromProducer or PropsFromFunc")
	case p.incomplete:
		return errors.New("Props have a nil option; remove it")
	}
	return nil
}

// WithSupervisor sets the strategy for handling failures of the actor's children. The
// default is the zero [Strategy].
func WithSupervisor(s Strategy) PropsOption { return func(p *Props) { p.own().supervisor = &s } }

// WithMailboxLimit sets the maximum number of queued messages. Sending to a full mailbox
// fails with [ErrMailboxFull]. The default, 0, means 1<<20, not counting a few hundred
// messages that the actor may have dequeued as a batch. Use [math.MaxInt] for no limit.
func WithMailboxLimit(n int) PropsOption { return func(p *Props) { p.own().mailboxLimit = n } }

// WithPoisonedChildren makes a [PoisonPill] propagate to the actor's children, so that
// they handle their queued messages before they stop. By default, they stop after their
// current message. While the actor waits for them, it rejects new messages and does not
// receive their [Terminated] messages.
//
// A virtual actor poisons its children even without this option; see [PoisonPill]. With the option, it does so before
// [Stopping] rather than after, and a child may spend any time on one message.
func WithPoisonedChildren() PropsOption { return func(p *Props) { p.own().poisonChildren = true } }

// WithReceiveTimeout sets the actor's initial receive timeout. See
// [Context.SetReceiveTimeout]. By default, there is none.
func WithReceiveTimeout(d time.Duration) PropsOption {
	return func(p *Props) { p.own().receiveTimeout = d }
}

// WithReceiverMiddleware adds middleware around the handling of every message, including
// lifecycle messages. The first middleware is the outermost.
func WithReceiverMiddleware(m ...func(next ReceiveFunc) ReceiveFunc) PropsOption {
	return func(p *Props) { own := p.own(); own.receivers = append(own.receivers, m...) }
}

// WithSenderMiddleware adds middleware around every message that the actor sends.
func WithSenderMiddleware(m ...func(next SendFunc) SendFunc) PropsOption {
	return func(p *Props) { own := p.own(); own.senders = append(own.senders, m...) }
}

// WithOuterSenderMiddleware is like [WithSenderMiddleware], but places m outside any
// middleware added earlier.
func (statics) WithOuterSenderMiddleware(m ...func(next SendFunc) SendFunc) PropsOption {
	return func(p *Props) { own := p.own(); own.senders = slices.Concat(m, own.senders) }
}

// WithSpawnMiddleware adds middleware around the spawning of the actor's children.
func WithSpawnMiddleware(m ...func(next SpawnFunc) SpawnFunc) PropsOption {
	return func(p *Props) { own := p.own(); own.spawners = append(own.spawners, m...) }
}

// WithValue adds a value to the actor's Contexts, like [context.WithValue].
func WithValue(key, val any) PropsOption {
	return func(p *Props) {
		if policy, ok := val.(*grains.Shedding); ok { // only package cluster can supply one
			p.own().shedding = policy
			return
		}
		v := value{key: key, val: val}
		if p.value.key != nil {
			before := p.value
			v.before = &before
		}
		p.value = v
	}
}

// Value returns the value that [WithValue] associated with key, or nil.
func (p *Props) Value(key any) any { return p.value.get(key) }

// WithLifecycle makes f intercept [Started], [Terminated], [ReceiveTimeout],
// [Restarting], [Stopping] and [Stopped]. f runs outside all middleware, and calls next
// to pass the message on.
func (statics) WithLifecycle(f func(ctx Context, next ReceiveFunc)) PropsOption {
	return func(p *Props) { p.own().lifecycle = f }
}

// An AfterStop function is called when an actor has stopped. reason is the failure for
// which its supervisor stopped it, or nil. progress reports whether the actor reached any
// message after [Started], even a [PoisonPill] or a message that its lease check blocked.
// undelivered holds the messages that were still queued, in order.
type AfterStop func(self *PID, reason error, progress bool, undelivered []Envelope)

// WithAfterStop arranges for f to be called once, after the actor has stopped and its
// name has been released but before its watchers are notified. f takes over the
// undelivered messages, which would otherwise become dead letters. It must not block.
func WithAfterStop(f AfterStop) PropsOption {
	if f == nil {
		return withMailboxHandoff(nil)
	}
	return withMailboxHandoff(&mailboxHandoff{stopped: func(self *PID, reason error, progress bool, undelivered messageQueue) {
		f(self, reason, progress, undelivered.Take())
	}})
}

// OnUnclaimedReply makes [Context.Respond] call f when the message has no sender. f runs on
// the responding goroutine. If it returns false, the reply becomes a dead letter.
func (statics) OnUnclaimedReply(f func(ctx Context, reply any) (taken bool)) PropsOption {
	return func(p *Props) { p.own().onUnclaimedReply = f }
}

// chain wraps last in middleware, with the first element outermost.
func chain[F any](middleware []func(next F) F, last F) F {
	for _, m := range slices.Backward(middleware) {
		last = m(last)
	}
	return last
}
