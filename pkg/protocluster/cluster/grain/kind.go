package grain

import (
	"errors"
	"fmt"
	"reflect"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Handlers are the methods of a service by their names there, of grains of type G.
type Handlers[G any] map[string]Handler[G]

// Handler handles the calls of one method.
type Handler[G any] struct {
	request reflect.Type
	handle  handle[G]
}

type handle[G any] = func(grain G, ctx Context) (reply any, err error)

// Unary returns the handler of a method that returns one message.
func Unary[G any, Q, R proto.Message](method func(grain G, ctx Context, request Q) (R, error)) Handler[G] {
	return Handler[G]{reflect.TypeFor[Q](), func(grain G, ctx Context) (any, error) {
		q, ok := ctx.Message().(Q)
		if !ok {
			return nil, wrongRequest(ctx, reflect.TypeFor[Q]())
		}
		reply, err := method(grain, ctx, whole(q))
		if err != nil {
			return nil, err
		}
		return whole(reply), nil
	}}
}

// Streaming returns the handler of a method that returns a stream.
func Streaming[G any, Q, R proto.Message](method func(grain G, ctx Context, request Q, stream *Stream[R]) error) Handler[G] {
	return Handler[G]{reflect.TypeFor[Q](), func(grain G, ctx Context) (any, error) {
		q, ok := ctx.Message().(Q)
		if !ok {
			return nil, wrongRequest(ctx, reflect.TypeFor[Q]())
		}
		o, err := ctx.Actor().(streamer).open(ctx)
		if err != nil {
			return nil, err
		}
		defer o.streams.opened(o)
		if err := method(grain, ctx, whole(q), &Stream[R]{o}); err != nil {
			o.end(err)
			if !o.hasOutput() { // otherwise the reader gets the messages first, then err
				return nil, err
			}
		}
		return o.pid, nil
	}}
}

// whole returns m, or for nil an empty message, as which nil comes from another node.
func whole[M proto.Message](m M) M {
	var none M
	if any(m) != any(none) || any(m) == nil { // nothing is asked of the message, which takes longer
		return m // also if M is an interface
	}
	return m.ProtoReflect().New().Interface().(M)
}

// streamer is the actor that a grain is.
type streamer interface {
	open(ctx Context) (*outlet, error)
}

func wrongRequest(ctx Context, want reflect.Type) error {
	return fmt.Errorf("grain: %s of %s takes %v, and got %T; the caller has another version of the service",
		ctx.Method(), ctx.Identity(), want, ctx.Message())
}

// NewKind returns the kind of a service, whose grains produce makes. Generated code calls
// it. The kind has the service's full name; set its Name for another.
func NewKind[G any](
	service protoreflect.ServiceDescriptor, produce func() G, handlers Handlers[G], opts ...cluster.KindOption,
) cluster.Kind {
	var props *actor.Props
	if produce != nil {
		k := &kind[G]{service: service, byRequest: map[reflect.Type]string{}}
		for name, h := range handlers {
			k.methods = append(k.methods, named[G]{name, h.handle})
			if _, another := k.byRequest[h.request]; another {
				name = "" // then the type does not tell which
			}
			k.byRequest[h.request] = name
		}
		props = actor.PropsFromProducer(func() actor.Actor { return &host[G]{kind: k, grain: produce()} })
	}
	opts = append([]cluster.KindOption{func(k *cluster.Kind) { k.Service = service }}, opts...)
	return cluster.NewKind(string(service.FullName()), props, opts...)
}

// kind is what all grains of one have in common.
type kind[G any] struct {
	service   protoreflect.ServiceDescriptor
	methods   []named[G]
	byRequest map[reflect.Type]string // "" where several methods take the type

	checked sync.Once
	fault   error
}

// named is a method.
type named[G any] struct {
	name   string
	handle handle[G]
}

// method returns what handles the calls of the method of that name, or nil. A service has
// few methods, of which a map would take longer to find one.
func (k *kind[G]) method(name string) handle[G] {
	for i := range k.methods {
		if m := &k.methods[i]; m.name == name {
			return m.handle
		}
	}
	return nil
}

// check says what is wrong with the type of the kind's first grain, or nil.
func (k *kind[G]) check(ctx Context, grain G) error {
	k.checked.Do(func() {
		if k.fault = k.checkType(grain); k.fault == nil {
			warnOfLegacyHooks(ctx, reflect.ValueOf(any(grain)))
		}
	})
	return k.fault
}

// warnOfLegacyHooks logs a warning for each protoactor-go lifecycle method that
// the grain has without also having its replacement.
func warnOfLegacyHooks(ctx Context, grain reflect.Value) {
	warn := func(name string, method reflect.Value, replacement string, replaced reflect.Value) {
		// Lifecycle methods take one argument, and service methods two or three.
		if method.IsValid() && method.Type().NumIn() == 1 && !replaced.IsValid() {
			ctx.System().Logger().Warn("grain: protoactor-go's "+name+" method is never called; replace it with "+replacement,
				"kind", ctx.Identity().Kind, "type", grain.Type().String())
		}
	}
	warn("Init", grain.MethodByName("Init"), "OnStart(grain.Context) error", grain.MethodByName("OnStart"))
	warn("Terminate", grain.MethodByName("Terminate"), "OnStop(grain.Context, error)", grain.MethodByName("OnStop"))
	warn("ReceiveDefault", grain.MethodByName("ReceiveDefault"), "OnMessage(grain.Context)", grain.MethodByName("OnMessage"))
}

// checkType looks for a method that is nearly one of the optional ones: it would never be
// called, and nobody would know why.
func (k *kind[G]) checkType(grain G) error {
	v := reflect.ValueOf(any(grain))
	if !v.IsValid() {
		return errors.New("grain: the function that makes grains has returned nil; have it return a new one")
	}
	_, starts := any(grain).(Starter)
	_, stops := any(grain).(Stopper)
	_, receives := any(grain).(Receiver)
	return errors.Join( // the names are constants, so that the linker can leave out other methods
		misfit(starts, v, "OnStart", v.MethodByName("OnStart"), reflect.TypeFor[func(Context) error]()),
		misfit(stops, v, "OnStop", v.MethodByName("OnStop"), reflect.TypeFor[func(Context, error)]()),
		misfit(receives, v, "OnMessage", v.MethodByName("OnMessage"), reflect.TypeFor[func(Context)]()),
	)
}

// misfit is what is wrong with a method that is there and does not fit, unless it is one
// of the service.
func misfit(fits bool, grain reflect.Value, name string, method reflect.Value, want reflect.Type) error {
	if fits || !method.IsValid() {
		return nil
	}
	if t := method.Type(); t.NumIn() == 2 && t.In(1).Implements(reflect.TypeFor[proto.Message]()) {
		return nil
	}
	return fmt.Errorf("grain: %s of %v is a %v, which is never called; make it a %v, or rename it", name, grain.Type(), method.Type(), want)
}
