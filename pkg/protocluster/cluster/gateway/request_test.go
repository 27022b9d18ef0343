package gateway_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func liveMiB() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc >> 20)
}

// A fleetingCounter reports the unknown fields of each request to watch it, and then stops.
type fleetingCounter struct {
	counter

	requests chan<- []byte
}

func (c *fleetingCounter) Watch(ctx grain.Context, r *counterpb.WatchRequest, stream *grain.Stream[*counterpb.Count]) error {
	c.requests <- r.ProtoReflect().GetUnknown()
	ctx.Poison(ctx.Self())
	return c.counter.Watch(ctx, r, stream)
}

func TestStream_KeepsItsRequestToResumeUntilItEnds(t *testing.T) {
	message := protowire.AppendBytes(protowire.AppendTag(nil, 100, protowire.BytesType), make([]byte, 5<<10))
	enveloped := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
	var requests chan []byte
	kind := counterpb.NewCounterKind(func() counterpb.CounterGrain { return &fleetingCounter{requests: requests} })
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		requests = make(chan []byte, 1000)
		handler, err := gateway.NewHandler(c.Node(0).Cluster, []cluster.Kind{kind}, gateway.Limits{})
		require.NoError(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		r := httptest.NewRequestWithContext(ctx, http.MethodPost, base+"Watch", bytes.NewReader(enveloped))
		r.Header = http.Header{"Content-Type": {"application/connect+proto"}, "Grain-Identity": {"1"}, "Grain-Resume": {"true"}}
		var open sync.WaitGroup
		open.Go(func() { handler.ServeHTTP(httptest.NewRecorder(), r) })
		testkit.Advance(time.Second)
		assert.EqualValues(t, len(message), gateway.KeptBytes(handler))
		cancel()
		open.Wait()
		assert.Zero(t, gateway.KeptBytes(handler))
		require.Greater(t, len(requests), 1)
		assert.Equal(t, message, <-requests)
		assert.Equal(t, message, <-requests, "after resuming")
	}, testkit.WithKinds(kind))
}

func TestStream_ReleasesItsRequest_Slow(t *testing.T) {
	const size = 2 << 20
	message := protowire.AppendBytes(protowire.AppendTag(nil, 100, protowire.BytesType), make([]byte, size))
	enveloped := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
	for _, tt := range []struct {
		name, contentType, resume string
		body                      []byte
		streams, wantMiB          int
	}{
		{"lines", "application/json", "false", []byte("{}" + strings.Repeat(" ", size)), 10, 0},
		{"Connect", "application/connect+proto", "false", enveloped, 10, 0},
		{"resumed", "application/connect+proto", "true", enveloped, 45, 64},
	} {
		t.Run(tt.name, func(t *testing.T) {
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				node := c.Node(0).Cluster
				handler, err := gateway.NewHandler(node, []cluster.Kind{counters()}, gateway.Limits{}, gateway.WithStreamRechecks(time.Minute),
					gateway.WithAuthenticator(func(context.Context, http.Header) (string, error) { return "ada", nil }))
				require.NoError(t, err)
				var open sync.WaitGroup
				defer open.Wait()
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				before := liveMiB()
				for range tt.streams {
					r := httptest.NewRequestWithContext(ctx, http.MethodPost, base+"Watch", io.NopCloser(bytes.NewReader(tt.body)))
					r.Header = http.Header{"Content-Type": {tt.contentType}, "Grain-Identity": {"1"}, "Grain-Resume": {tt.resume}}
					open.Go(func() { handler.ServeHTTP(httptest.NewRecorder(), r) })
					testkit.Advance(time.Millisecond)
				}
				assert.EqualValues(t, tt.streams, inspect.Of(node).Gateways.Streams.Load())
				assert.InDelta(t, tt.wantMiB, liveMiB()-before, 8)
			}, testkit.WithKinds(counters()))
		})
	}
}
