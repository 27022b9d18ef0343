package otelcluster_test

import (
	"context"
	"fmt"
	"time"

	"go.opentelemetry.io/otel/propagation"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/otelcluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// This example collects spans in memory. A real program would export them to a collector.
func ExampleWithTracing() {
	spans := tracetest.NewInMemoryExporter()
	provider := sdktrace.NewTracerProvider(sdktrace.WithSyncer(spans))

	users := cluster.NewKind("user", actor.PropsFromFunc(func(ctx actor.Context) {
		if name, ok := ctx.Message().(string); ok {
			ctx.Respond("hello " + name)
		}
	}))
	member := cluster.New(actor.NewSystem(), cluster.Configure("shop", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
		remote.Configure("127.0.0.1", 0), cluster.WithKinds(users),
		otelcluster.WithTracing(otelcluster.WithTracerProvider(provider), otelcluster.WithPropagators(propagation.TraceContext{}))))

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	fmt.Println("join:", member.Join(ctx))
	fmt.Println(cluster.Request[string](ctx, member, users.ID("123"), "Ann"))
	fmt.Println("leave:", member.Leave(ctx))

	for _, span := range spans.GetSpans() {
		fmt.Println(span.SpanKind, span.Name)
	}
	// Output:
	// join: <nil>
	// hello Ann <nil>
	// leave: <nil>
	// server user/string
	// client user/string
}
