package grain_test

import (
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type byteStream = *grain.Stream[*wrapperspb.BytesValue]

// streamBytes runs f with a function that reads a stream of source from another node, and returns the first byte of each message.
func streamBytes(t *testing.T, source func(byteStream), f func(t *testing.T, read func(id string) []byte)) {
	t.Helper()
	kind := grain.NewKind(shoppb.NewCartKind(nil).Service, func() *int { return new(int) }, grain.Handlers[*int]{
		"Watch": grain.Streaming(func(_ *int, _ grain.Context, _ *emptypb.Empty, s byteStream) error {
			source(s)
			s.Close(nil)
			return nil
		}),
	})
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.AddClient().Cluster
		f(t, func(id string) (got []byte) {
			client := grain.NewClient(node, kind.Name, id)
			for m, err := range grain.Read[*wrapperspb.BytesValue](t.Context(), client, grain.Method{Name: "Watch"}, &emptypb.Empty{}) {
				require.NoError(t, err)
				got = append(got, m.GetValue()[0])
			}
			return got
		})
	}, testkit.WithKinds(kind), testkit.WithSharedMessages())
}

func TestStream_CopiesForARemoteReader(t *testing.T) {
	streamBytes(t, func(s byteStream) {
		for reused := []byte{1}; reused[0] <= 3; reused[0]++ {
			_ = s.Send(wrapperspb.Bytes(reused))
		}
	}, func(t *testing.T, read func(string) []byte) {
		assert.Equal(t, []byte{1, 2, 3}, read("ada"))
	})
}

func TestStream_KeepsNoCopyAfterItEnds(t *testing.T) {
	const grains, size = 40, 500_000
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	streamBytes(t, func(s byteStream) {
		send := func() { _ = s.Send(wrapperspb.Bytes(make([]byte, size))) }
		send()
		time.AfterFunc(time.Second, send)
	}, func(t *testing.T, read func(string) []byte) {
		before := heap()
		for i := range grains {
			require.Len(t, read(strconv.Itoa(i)), 1)
		}
		testkit.Advance(time.Minute)
		assert.Less(t, heap()-before, grains*size/2)
	})
}
