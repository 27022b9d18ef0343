package released_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/propagation"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/otelcluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// This file covers a queue's last start and the trace contexts of posted calls, which releases have stored since v0.7.0.

const slowInterval = 2 * time.Minute

// startSlow starts a traced cluster whose method Run may start once per slowInterval. Each request must be the ID of the
// trace that posted it.
func startSlow(t *testing.T, store state.Store) *jobs {
	t.Helper()
	j := &jobs{t: t, store: store, kind: "slow", work: func(ctx context.Context, text string) error {
		assert.Equal(t, text, traceID(ctx), "the trace of a posted call")
		return nil
	}}
	j.options = []cluster.Option{otelcluster.WithTracing(
		otelcluster.WithTracerProvider(sdktrace.NewTracerProvider()), otelcluster.WithPropagators(propagation.TraceContext{}))}
	return j.start(1, state.WithLimit(state.Limit{PerSecond: 1 / slowInterval.Seconds()}, "Run"))
}

func traceID(ctx context.Context) string { return trace.SpanContextFromContext(ctx).TraceID().String() }

func slowStart() time.Time { return march(24, 12).Add(5 * time.Minute) }

// writeSlowQueue posts three calls, of which only the first starts, just after slowStart.
func writeSlowQueue(t *testing.T, store state.Store) {
	t.Helper()
	testkit.Advance(time.Until(slowStart()))
	j := startSlow(t, store)
	defer j.nodes.Close()
	for _, sender := range []string{"ada", "bob", "cy"} {
		j.do(sender, func(ctx grain.Context) error {
			assert.True(t, trace.SpanContextFromContext(ctx).IsValid())
			return grain.Post(ctx, grain.NewClient(ctx.Cluster(), j.kind, "x"), grain.Method{Name: "Run"}, wrapperspb.String(traceID(ctx)))
		})
		testkit.Advance(2 * time.Second)
	}
	require.Len(t, j.begun(), 1)
}

func checkSlowQueue(t *testing.T, open opener) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		store := open(t)
		testkit.Advance(time.Until(slowStart()) + slowInterval*3/4)
		j := startSlow(t, store)
		defer j.nodes.Close()
		testkit.Advance(slowInterval * 3 / 2)

		require.Len(t, j.made(), 2, "attempts")
		for i, a := range j.made() {
			due := slowStart().Add(time.Duration(i+1) * slowInterval)
			assert.WithinRange(t, a.began, due, due.Add(10*time.Second))
		}
		assert.Len(t, j.done("x"), 3, "calls, with the one in the dump")
	})
}
