package small

import (
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

type (
	// PID is an alias for [actor.PID].
	PID = actor.PID
	// Strategy is an alias for [actor.Strategy].
	Strategy = actor.Strategy
	// Directive is an alias for [actor.Directive].
	Directive = actor.Directive
	// DeadLetter is an alias for [actor.DeadLetter].
	DeadLetter = actor.DeadLetter
	// EventStream is an alias for [actor.EventStream].
	EventStream = actor.EventStream
	// PanicError is an alias for [actor.PanicError].
	PanicError = actor.PanicError
	// ReplyError is an alias for [actor.ReplyError].
	ReplyError = actor.ReplyError
	// Started is an alias for [actor.Started].
	Started = actor.Started
	// Restarting is an alias for [actor.Restarting].
	Restarting = actor.Restarting
	// Stopping is an alias for [actor.Stopping].
	Stopping = actor.Stopping
	// Stopped is an alias for [actor.Stopped].
	Stopped = actor.Stopped
	// PoisonPill is an alias for [actor.PoisonPill].
	PoisonPill = actor.PoisonPill
	// Terminated is an alias for [actor.Terminated].
	Terminated = actor.Terminated
	// ReceiveTimeout is an alias for [actor.ReceiveTimeout].
	ReceiveTimeout = actor.ReceiveTimeout
)

// Supervision directives, as in package actor.
const (
	DirectiveRestart  = actor.DirectiveRestart
	DirectiveResume   = actor.DirectiveResume
	DirectiveStop     = actor.DirectiveStop
	DirectiveEscalate = actor.DirectiveEscalate
)

// Delivery and spawn errors, as in package actor.
var (
	ErrNotDelivered = actor.ErrNotDelivered
	ErrNoActor      = actor.ErrNoActor
	ErrStopped      = actor.ErrStopped
	ErrMailboxFull  = actor.ErrMailboxFull
	ErrNameTaken    = actor.ErrNameTaken
)

// Actor handles one message at a time.
type Actor interface{ Receive(ctx Context) }

// ReceiveFunc adapts a function to the [Actor] interface.
type ReceiveFunc func(ctx Context)

// Receive calls f.
func (f ReceiveFunc) Receive(ctx Context) { f(ctx) }

// Props describes how to create an actor. It is immutable.
type Props struct {
	produce    func() Actor
	supervisor Strategy
	middleware []func(next ReceiveFunc) ReceiveFunc
}

// PropsOption configures [Props].
type PropsOption func(*Props)

// PropsFromProducer returns Props that call produce each time an actor starts or
// restarts.
func PropsFromProducer(produce func() Actor, opts ...PropsOption) *Props {
	p := &Props{produce: produce}
	for _, o := range opts {
		o(p)
	}
	return p
}

// PropsFromFunc returns Props for a stateless actor that handles messages with receive.
func PropsFromFunc(receive func(ctx Context), opts ...PropsOption) *Props {
	return PropsFromProducer(func() Actor { return ReceiveFunc(receive) }, opts...)
}

// WithSupervisor sets the strategy for supervising the actor's children.
func WithSupervisor(s Strategy) PropsOption { return func(p *Props) { p.supervisor = s } }

// WithReceiverMiddleware wraps the handling of every message. The first middleware is the
// outermost.
func WithReceiverMiddleware(m ...func(next ReceiveFunc) ReceiveFunc) PropsOption {
	return func(p *Props) { p.middleware = append(p.middleware, m...) }
}

// instance creates an actor and wraps it in its middleware.
func (p *Props) instance() ReceiveFunc {
	receive := ReceiveFunc(p.produce().Receive)
	for _, m := range slices.Backward(p.middleware) {
		receive = m(receive)
	}
	return receive
}
