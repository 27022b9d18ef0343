package grain_test

import (
	"bytes"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type byteStream = *grain.Stream[*wrapperspb.BytesValue]

// bytesKind returns a kind whose method Watch calls source, and then closes the stream.
func bytesKind(source func(byteStream)) cluster.Kind {
	return grain.NewKind(shoppb.NewCartKind(nil).Service, func() *int { return new(int) }, grain.Handlers[*int]{
		"Watch": grain.Streaming(func(_ *int, _ grain.Context, _ *emptypb.Empty, s byteStream) error {
			source(s)
			s.Close(nil)
			return nil
		}),
	})
}

// streamBytes runs f with a function that reads a stream of source from another node, and returns the first byte of each message.
func streamBytes(t *testing.T, source func(byteStream), f func(t *testing.T, read func(id string) []byte)) {
	t.Helper()
	kind := bytesKind(source)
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

func heapBytes() int {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

func TestStream_KeepsNoCopyAfterItEnds(t *testing.T) {
	const grains, size = 40, 500_000
	streamBytes(t, func(s byteStream) {
		send := func() { _ = s.Send(wrapperspb.Bytes(make([]byte, size))) }
		send()
		time.AfterFunc(time.Second, send)
	}, func(t *testing.T, read func(string) []byte) {
		before := heapBytes()
		for i := range grains {
			require.Len(t, read(strconv.Itoa(i)), 1)
		}
		testkit.Advance(time.Minute)
		assert.Less(t, heapBytes()-before, grains*size/2)
	})
}

func TestStream_RemoteReadersShareAHistory(t *testing.T) {
	const readers, length, size = 20, 250, 8 << 10
	history := make([]*wrapperspb.BytesValue, length)
	for i := range history {
		history[i] = wrapperspb.Bytes(bytes.Repeat([]byte{byte(i)}, size))
	}
	for name, start := range map[string]func(reader int) int{
		"from the beginning":    func(int) int { return 0 },
		"from different places": func(reader int) int { return reader * 7 % readers },
		"some are up to date":   func(reader int) int { return reader % 2 * length },
	} {
		t.Run(name, func(t *testing.T) {
			opened := 0
			kind := bytesKind(func(s byteStream) {
				for _, m := range history[start(opened):] {
					_ = s.Send(m)
				}
				opened++
			})
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				client := grain.NewClient(c.AddClient().Cluster, kind.Name, "ada")
				before, measured := heapBytes(), make(chan struct{})
				for reader := range readers {
					go func() {
						next := start(reader)
						for m, err := range grain.Read[*wrapperspb.BytesValue](t.Context(), client, grain.Method{Name: "Watch"}, &emptypb.Empty{}) {
							<-measured
							assert.NoError(t, err)
							assert.True(t, bytes.Equal(history[next].GetValue(), m.GetValue()), "message %d differs", next)
							next++
						}
						assert.Equal(t, length, next)
					}()
					testkit.Advance(10 * time.Millisecond)
				}
				assert.Less(t, heapBytes()-before, readers*length*size/4)
				close(measured)
				testkit.Advance(time.Second)
			}, testkit.WithKinds(kind), testkit.WithSharedMessages())
		})
	}
}

func TestStream_CopiesAReusedMessageAgain(t *testing.T) {
	streamBytes(t, func(s byteStream) {
		for reused := wrapperspb.Bytes([]byte{1}); reused.Value[0] <= 4; reused.Value[0]++ {
			_ = s.Send(reused)
		}
	}, func(t *testing.T, read func(string) []byte) {
		assert.Equal(t, []byte{1, 2, 3, 4}, read("ada"))
	})
}
