package contract_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// A subject is the typed grain under test. Each one has a peer of the same type, which posts calls
// to it and receives its posts and direct calls.
type subject struct {
	lab     *lab
	watcher *grain.Stream[*text]
}

// text is the request and the reply of every method.
type text = wrapperspb.StringValue

var (
	do      = grain.Method{Name: "Do"}
	arrange = grain.Method{Name: "Arrange"}
	occupy  = grain.Method{Name: "Occupy"}
	visit   = grain.Method{Name: "Visit"}
	ping    = grain.Method{Name: "Ping"}
	restart = grain.Method{Name: "Restart"}
	watch   = grain.Method{Name: "Watch"}
)

var handlers = grain.Handlers[*subject]{
	do.Name:      grain.Unary((*subject).do),
	arrange.Name: grain.Unary((*subject).arrange),
	occupy.Name:  grain.Unary((*subject).occupy),
	visit.Name:   grain.Unary((*subject).visit),
	ping.Name:    grain.Unary(func(*subject, grain.Context, *text) (*text, error) { return &text{}, nil }),
	restart.Name: grain.Unary(func(*subject, grain.Context, *text) (*text, error) { panic("restart") }),
	watch.Name: grain.Streaming(func(s *subject, _ grain.Context, _ *text, stream *grain.Stream[*text]) error {
		s.watcher = stream
		return nil
	}),
}

// do handles the named call of the history, and replies with the tag of the run.
func (s *subject) do(ctx grain.Context, name *text) (*text, error) {
	t, i := s.lab.trials[ctx.Identity().Identity], callNumber(name.GetValue())
	d := shapes[t.calls[i].shape].awaits
	end, canceled := t.beginAttempt(ctx, i)
	if d == 0 {
		defer end()
		return s.run(ctx, t, i)
	}
	slow := func(ctx context.Context) (bool, error) {
		err := sleep(ctx, d)
		if err != nil {
			canceled()
		}
		return true, err
	}
	return grain.Await(ctx, slow, func(_ bool, err error) (*text, error) {
		defer end()
		if errors.Is(err, context.Canceled) {
			s.lab.t.Errorf("%v: the continuation of %s received the library's cancellation", t.history, callName(i))
		}
		if err != nil {
			return nil, err
		}
		return s.run(ctx, t, i)
	})
}

// run performs and records one run of call i.
func (s *subject) run(ctx grain.Context, t *trial, i int) (*text, error) {
	r := &run{operation: t.handledBy(ctx, i), request: ctx.Header(requestHeader), at: time.Now()}
	r.saw = slices.Clone(state.Of[Ledger](ctx).Tags)
	shape := shapes[t.calls[i].shape]
	t.record(func(now moment) {
		earlier := len(t.runsWhere(func(other *run) bool { return other.call == i }))
		if earlier > 0 && !shape.everyRun {
			shape = shapes["write"]
		}
		r.tag, r.began = fmt.Sprint(callName(i), earlier+1), now
		t.runs = append(t.runs, r)
	})
	if runs, ok := ctx.Value(runsKey{}).(*[]*run); ok {
		*runs = append(*runs, r)
	}
	err := shape.handle(handler{t, ctx, s, r})
	t.record(func(moment) { r.succeeded = err == nil })
	return wrapperspb.String(r.tag), err
}

// arrange posts or schedules all calls of the history that have the given arrival.
func (s *subject) arrange(ctx grain.Context, a *text) (_ *text, err error) {
	t := s.lab.trials[ctx.Identity().Identity]
	to := clientOf(ctx.Cluster(), t.id)
	for i, c := range t.calls {
		if c.arrival != arrival(a.GetValue()) {
			continue
		}
		t.record(func(now moment) { t.arranged[i] = now })
		switch name := wrapperspb.String(callName(i)); c.arrival {
		case scheduled:
			err = errors.Join(err, grain.Schedule(ctx, to, do, name, t.due(i), 0))
		case recurring:
			err = errors.Join(err, grain.Schedule(ctx, to, do, name, t.due(i), interval))
		case delayed:
			err = errors.Join(err, grain.Post(ctx, to, do, name, state.After(time.Until(t.due(i)))))
		default:
			err = errors.Join(err, grain.Post(ctx, to, do, name))
		}
	}
	return &text{}, err
}

// Another identity has these unique keys. It seems to take contestedKey at the last moment, so
// only the save detects that duplicate.
const takenKey, contestedKey = "taken", "contested"

func (*subject) occupy(ctx grain.Context, k *text) (*text, error) {
	kind(k.GetValue()).edit(ctx, &Edit{Key: takenKey})
	kind(k.GetValue()).edit(ctx, &Edit{Key: contestedKey})
	return &text{}, nil
}

// visit stores the principal and replies with it.
func (*subject) visit(ctx grain.Context, _ *text) (*text, error) {
	state.Of[Ledger](ctx).apply(&Edit{Tag: cluster.PrincipalOf(ctx)})
	return wrapperspb.String(cluster.PrincipalOf(ctx)), nil
}

// Ledger is the grain's state.
type Ledger struct{ Tags, Keys []string }

// Edit is its event.
type Edit struct{ Tag, Key string }

func (l *Ledger) apply(e *Edit) {
	if e.Tag != "" {
		l.Tags = append(l.Tags, e.Tag)
	}
	if e.Key != "" {
		l.Keys = append(l.Keys, e.Key)
	}
}

func (k kind) edit(ctx context.Context, e *Edit) {
	if k.isJournal() {
		state.Raise(ctx, e)
	} else {
		state.Of[Ledger](ctx).apply(e)
	}
}

var journal = state.Journal[Ledger, Edit]{Apply: (*Ledger).apply, Every: 2}

func (k kind) index() state.Index[Ledger, string] {
	ix := state.Index[Ledger, string]{Kind: k.name(), Name: "keys", Unique: k.isUnique(), Keys: func(l *Ledger) []string { return l.Keys }}
	if k.isJournal() {
		ix.Format = journal
	}
	return ix
}

func (k kind) durable(store state.Store) cluster.KindOption {
	if k.isJournal() {
		return state.Durable(store, journal)
	}
	return state.Durable(store, state.Type[Ledger]{})
}

// newKind does what generated code would do for a service with the given name.
func (l *lab) newKind(name string, opts ...cluster.KindOption) cluster.Kind {
	service := &descriptorpb.ServiceDescriptorProto{Name: new("Subject")}
	for method := range handlers {
		service.Method = append(service.Method, &descriptorpb.MethodDescriptorProto{
			Name: &method, ServerStreaming: new(method == watch.Name),
			InputType: new(".google.protobuf.StringValue"), OutputType: new(".google.protobuf.StringValue"),
		})
	}
	file, err := protodesc.NewFile(&descriptorpb.FileDescriptorProto{
		Name: new("subject.proto"), Dependency: []string{"google/protobuf/wrappers.proto"},
		Service: []*descriptorpb.ServiceDescriptorProto{service},
	}, protoregistry.GlobalFiles)
	if err != nil {
		l.t.Fatal(err)
	}
	opts = slices.Insert(opts, 0, func(k *cluster.Kind) { k.Name = name })
	return grain.NewKind(file.Services().Get(0), func() *subject { return &subject{lab: l} }, handlers, opts...)
}

func clientOf(node *cluster.Cluster, id cluster.Identity) grain.Client {
	return grain.NewClient(node, id.Kind, id.Identity)
}
