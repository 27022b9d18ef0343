package grain

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/protocluster/workshop/internal/grainoptions"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// Handlers maps the method names of a service to their handlers for grains of type G. A renamed
// method has its original and current names, separated by a space.
type Handlers[G any] map[string]Handler[G]

// A Handler handles the calls of one method.
type Handler[G any] struct {
	request reflect.Type // nil for a streaming method, which only the generated client can call
	handle  handle[G]
}

type handle[G any] = func(grain G, ctx Context) (reply any, err error)

// Unary returns the handler for a unary method. It is called by generated code.
func Unary[G any, Q, R proto.Message](method func(grain G, ctx Context, request Q) (R, error)) Handler[G] {
	return Handler[G]{reflect.TypeFor[Q](), func(grain G, ctx Context) (any, error) {
		q, ok := ctx.Message().(Q)
		if !ok {
			return nil, wrongRequest(ctx, reflect.TypeFor[Q]())
		}
		reply, err := method(grain, ctx, orEmpty(q))
		if err != nil {
			return nil, err
		}
		return orEmpty(reply), nil
	}}
}

// Streaming returns the handler for a server-streaming method. It is called by generated
// code.
func Streaming[G any, Q, R proto.Message](method func(grain G, ctx Context, request Q, stream *Stream[R]) error) Handler[G] {
	return Handler[G]{handle: func(grain G, ctx Context) (any, error) {
		q, ok := ctx.Message().(Q)
		if !ok {
			return nil, wrongRequest(ctx, reflect.TypeFor[Q]())
		}
		o, err := ctx.Actor().(streamer).open(ctx)
		if err != nil {
			return nil, err
		}
		defer o.streams.opened()
		if err := method(grain, ctx, orEmpty(q), &Stream[R]{o}); err != nil {
			o.end(err)
			// The reader gets the messages first, and then err, unless they may reveal changes that are undone.
			if !o.hasOutput() || ctx.Value(grains.RollsBack{}) != nil {
				return nil, err
			}
		}
		o.connect(ctx)
		return o.pid, nil
	}}
}

// orEmpty returns m, or an empty message if m is nil. This makes local calls behave like
// remote ones, where nil is decoded as an empty message.
func orEmpty[M proto.Message](m M) M {
	var none M
	if any(m) != any(none) || any(m) == nil { // faster than calling ProtoReflect().IsValid
		return m // includes a nil interface, which has no type to instantiate
	}
	return m.ProtoReflect().New().Interface().(M)
}

// streamer is implemented by host, whatever its type parameter.
type streamer interface {
	open(ctx Context) (*streamSender, error)
}

func wrongRequest(ctx Context, want reflect.Type) error {
	grains.SkipReply(ctx)
	return fmt.Errorf("grain: %s on %s takes %v, but got %T; the caller has a different version of the service",
		ctx.Method(), ctx.Identity(), want, ctx.Message())
}

// NewKind returns a kind that implements service, calling produce to create each grain.
// It is called by generated code.
//
// The kind's name is the service's full name, or its option (protocluster.original_service). Set
// the Name field to use another name.
func NewKind[G any](
	service protoreflect.ServiceDescriptor, produce func() G, handlers Handlers[G], opts ...cluster.KindOption,
) cluster.Kind {
	var props *actor.Props
	if produce != nil {
		k := &kind[G]{byRequest: map[reflect.Type]string{}}
		var methods []string
		for names, h := range handlers {
			for name := range strings.SplitSeq(names, " ") {
				k.methods = append(k.methods, named[G]{name, h.handle})
				methods = append(methods, name)
			}
			if h.request == nil {
				continue
			}
			name, _, _ := strings.Cut(names, " ")
			if _, another := k.byRequest[h.request]; another {
				name = "" // the request type is ambiguous
			}
			k.byRequest[h.request] = name
		}
		props = actor.PropsFromProducer(func() actor.Actor { return &host[G]{kind: k, grain: produce()} })
		props = props.With(actor.WithValue(grains.Methods{}, methods))
	}
	opts = append([]cluster.KindOption{func(k *cluster.Kind) { k.Service = service }}, opts...)
	return cluster.NewKind(grainoptions.Kind(service), props, opts...)
}

// kind holds the data shared by all grains of a kind.
type kind[G any] struct {
	methods   []named[G]
	byRequest map[reflect.Type]string // maps request types to the names of unary methods; "" if ambiguous

	checked sync.Once
	err     error
}

// named is a method's name and handler.
type named[G any] struct {
	name   string
	handle handle[G]
}

// method returns the handler for the named method, or nil. A service has few methods, so
// a linear search is faster than a map.
func (k *kind[G]) method(name string) handle[G] {
	for i := range k.methods {
		if m := &k.methods[i]; m.name == name {
			return m.handle
		}
	}
	return nil
}

// check validates the type of the kind's first grain, and returns that result for every
// grain.
func (k *kind[G]) check(grain G) error {
	k.checked.Do(func() { k.err = k.checkType(grain) })
	return k.err
}

// checkType reports lifecycle methods with the wrong name or signature, which would otherwise be
// silently ignored.
func (k *kind[G]) checkType(grain G) error {
	v := reflect.ValueOf(any(grain))
	if !v.IsValid() {
		return errors.New("grain: producer returned nil; it must return a new grain")
	}
	_, starts := any(grain).(Starter)
	_, stops := any(grain).(Stopper)
	_, receives := any(grain).(Receiver)
	return errors.Join( // constant names let the linker remove unused methods
		checkSignature(starts, v, "OnStart", v.MethodByName("OnStart"), reflect.TypeFor[func(Context) error]()),
		checkSignature(stops, v, "OnStop", v.MethodByName("OnStop"), reflect.TypeFor[func(Context, error)]()),
		checkSignature(receives, v, "OnMessage", v.MethodByName("OnMessage"), reflect.TypeFor[func(Context)]()),
		checkPorted(starts, v, "Init", v.MethodByName("Init"), "OnStart(grain.Context) error"),
		checkPorted(stops, v, "Terminate", v.MethodByName("Terminate"), "OnStop(grain.Context, error)"),
		checkPorted(receives, v, "ReceiveDefault", v.MethodByName("ReceiveDefault"), "OnMessage(grain.Context)"),
	)
}

// checkPorted returns an error if method is a lifecycle method of protoactor-go, and the grain lacks the replacement that could call it.
func checkPorted(replaced bool, grain reflect.Value, name string, method reflect.Value, replacement string) error {
	// Lifecycle methods take one argument, and service methods two or three.
	if replaced || !method.IsValid() || method.Type().NumIn() != 1 {
		return nil
	}
	return fmt.Errorf("grain: %s of %v is a lifecycle method of protoactor-go and would never be called; "+
		"replace it with %s, or rename it", name, grain.Type(), replacement)
}

// checkSignature returns an error if method exists but has neither the wanted signature nor that
// of a service method.
func checkSignature(fits bool, grain reflect.Value, name string, method reflect.Value, want reflect.Type) error {
	if fits || !method.IsValid() {
		return nil
	}
	if t := method.Type(); t.NumIn() == 2 && t.In(1).Implements(reflect.TypeFor[proto.Message]()) {
		return nil
	}
	return fmt.Errorf("grain: %s of %v has type %v and would never "+
		"be called; change it to %v, or rename it", name, grain.Type(), method.Type(), want)
}
