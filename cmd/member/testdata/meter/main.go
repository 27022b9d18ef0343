// Meter is the service of TestService_SurvivesDeploysAndARollback. With RELEASE=2 in its environment, it has one more
// field and one more method.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"os"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

const kind, topic = "meter.Meter", "weather"

// The states of the two releases.
type (
	first  struct{ Calls, Sends, Publications int64 }
	second struct{ Calls, Sends, Publications, Awards int64 }
)

type meter struct{}

// counting returns a method that adds its request to a field of the state.
func counting[S any, Q proto.Message](field func(*S) *int64, amount func(Q) int64) grain.Handler[meter] {
	return grain.Unary(func(_ meter, ctx grain.Context, request Q) (*emptypb.Empty, error) {
		*field(state.Of[S](ctx)) += amount(request)
		return nil, nil
	})
}

func one[Q any](Q) int64 { return 1 }

// handlers returns the methods that both releases have.
func handlers[S any](calls, sends, publications func(*S) *int64) grain.Handlers[meter] {
	return grain.Handlers[meter]{
		"Call": counting(calls, (*wrapperspb.Int64Value).GetValue),
		"Send": counting(sends, one[*wrapperspb.Int32Value]),
		"Hear": counting(publications, one[*wrapperspb.BoolValue]),
		"Get": grain.Unary(func(_ meter, ctx grain.Context, _ *emptypb.Empty) (*wrapperspb.BytesValue, error) {
			data, err := json.Marshal(state.Of[S](ctx))
			return wrapperspb.Bytes(data), err
		}),
	}
}

// describe stands in for the generated code of a release that has the given handlers.
func describe(h grain.Handlers[meter]) protoreflect.ServiceDescriptor {
	s := &descriptorpb.ServiceDescriptorProto{Name: new("Meter")}
	for _, m := range [][3]string{
		{"Call", "Int64Value", "Empty"}, {"Send", "Int32Value", "Empty"}, {"Hear", "BoolValue", "Empty"},
		{"Get", "Empty", "BytesValue"}, {"Award", "StringValue", "Empty"},
	} {
		if _, ok := h[m[0]]; ok {
			s.Method = append(s.Method, &descriptorpb.MethodDescriptorProto{Name: &m[0],
				InputType: new(".google.protobuf." + m[1]), OutputType: new(".google.protobuf." + m[2])})
		}
	}
	file, err := protodesc.NewFile(&descriptorpb.FileDescriptorProto{Name: new("meter.proto"), Package: new("meter"), Syntax: new("proto3"),
		Dependency: []string{"google/protobuf/empty.proto", "google/protobuf/wrappers.proto"},
		Service:    []*descriptorpb.ServiceDescriptorProto{s}}, protoregistry.GlobalFiles)
	if err != nil {
		log.Fatal(err)
	}
	return file.Services().Get(0)
}

func kinds(store state.Store) []cluster.Kind {
	durable, h := state.Durable(store, state.Type[first]{}), handlers(
		func(s *first) *int64 { return &s.Calls }, func(s *first) *int64 { return &s.Sends },
		func(s *first) *int64 { return &s.Publications })
	if os.Getenv("RELEASE") == "2" {
		durable, h = state.Durable(store, state.Type[second]{}), handlers(
			func(s *second) *int64 { return &s.Calls }, func(s *second) *int64 { return &s.Sends },
			func(s *second) *int64 { return &s.Publications })
		h["Award"] = counting(func(s *second) *int64 { return &s.Awards }, one[*wrapperspb.StringValue])
	}
	return []cluster.Kind{grain.NewKind(describe(h), func() meter { return meter{} }, h, durable), pubsub.Kind()}
}

// perform carries out an operation on the grain with the given name, and returns its reply.
func perform(ctx context.Context, node *cluster.Cluster, operation, name string) ([]byte, error) {
	client := grain.NewClient(node, kind, name)
	call := func(method string, request any) ([]byte, error) {
		_, err := grain.Call[*emptypb.Empty](ctx, client, grain.Method{Name: method}, request)
		return nil, err
	}
	switch operation {
	case "add":
		return call("Call", wrapperspb.Int64(1))
	case "subtract":
		return call("Call", wrapperspb.Int64(-1))
	case "award":
		return call("Award", wrapperspb.String(""))
	case "send":
		return nil, grain.Send(ctx, client, grain.Method{Name: "Send"}, wrapperspb.Int32(0))
	case "subscribe":
		return nil, pubsub.SubscribeIdentity(ctx, node, topic, cluster.Identity{Kind: kind, Identity: name})
	case "publish":
		return nil, pubsub.Publish(ctx, node, topic, wrapperspb.Bool(true))
	}
	reply, err := grain.Call[*wrapperspb.BytesValue](ctx, client, grain.Method{Name: "Get"}, &emptypb.Empty{})
	return reply.GetValue(), err
}

func main() {
	service.Main("meter", kinds, service.WithPublicRoutes(func(mux *http.ServeMux, node *cluster.Cluster) {
		mux.HandleFunc("POST /do/{operation}/{name}", func(w http.ResponseWriter, r *http.Request) {
			switch reply, err := perform(r.Context(), node, r.PathValue("operation"), r.PathValue("name")); {
			case errors.Is(err, grain.ErrNoMethod):
				http.Error(w, err.Error(), http.StatusNotImplemented)
			case err != nil:
				http.Error(w, err.Error(), http.StatusInternalServerError)
			default:
				_, _ = w.Write(reply)
			}
		})
	}))
}
