package gateway_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// gzipped returns an empty JSON object that is padded to size bytes and then compressed.
func gzipped(t *testing.T, size int) string {
	t.Helper()
	var out strings.Builder
	w := gzip.NewWriter(&out)
	_, err := io.WriteString(w, "{}"+strings.Repeat(" ", size-2))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return out.String()
}

func TestNewHandler_CompressedRequestForLines(t *testing.T) {
	const limit = 4000
	serveHTTP(t, gateway.Limits{MaxRequestBytes: limit}, func(t *testing.T, _ *testkit.Cluster, w web) {
		note := strings.Repeat("x", 2000) // long enough for Connect to compress
		for _, row := range []struct {
			name, header, body string
			status             int
			want               string
		}{
			{"gzip", "Content-Encoding: gzip", gzipped(t, limit), 200, `{"result":`},
			{"no body", "Content-Encoding: gzip", "", 200, `{"result":`},
			{"identity", "Content-Encoding: identity", "{}", 200, `{"result":`},
			{"the header of Connect streams", "Connect-Content-Encoding: gzip", "{}", 200, `{"result":`},
			{"too large", "Content-Encoding: gzip", gzipped(t, limit+1), 429, "limit of 4000 bytes"},
			{"not gzip", "Content-Encoding: gzip", "{}", 400, "decompress"},
			{"truncated", "Content-Encoding: gzip", gzipped(t, limit)[:20], 400, "decompress"},
			{"another encoding", "Content-Encoding: br", "{}", 501, "use gzip"},
		} {
			response, body := w.do("POST Watch "+row.body, row.header)
			assert.Equal(t, row.status, response.StatusCode, row.name)
			assert.Equal(t, row.status != http.StatusOK, response.Header.Get("Grain-Outcome") == "not-executed", row.name)
			w.expect(body, row.want)
			if row.status == http.StatusOK {
				w.do(`POST Add {"note":"` + note + `"}`)
				w.expect(body, note)
			}
		}
	})
}

// flushCounter is a response that records how many lines have been flushed, and in how many flushes.
type flushCounter struct {
	*httptest.ResponseRecorder

	flushes, lines atomic.Int64
}

func (f *flushCounter) Flush() {
	f.flushes.Add(1)
	f.lines.Store(int64(bytes.Count(f.Body.Bytes(), []byte("\n"))))
}

func TestNewHandler_FlushesABurstOfLinesTogether(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.Node(0).Cluster
		handler, err := gateway.NewHandler(node, []cluster.Kind{counters()}, gateway.Limits{}, gateway.WithHosts("gateway.example"))
		require.NoError(t, err)
		add := func(note string) {
			_, err := cluster.Request[any](t.Context(), node, counters().ID("1"), &counterpb.AddRequest{Note: note})
			require.NoError(t, err)
			testkit.Advance(0)
		}
		w := &flushCounter{ResponseRecorder: httptest.NewRecorder()}
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, base+"Watch", strings.NewReader("{}"))
		r.Header = http.Header{"Content-Type": {"application/json"}, "Grain-Identity": {"1"}}
		var served sync.WaitGroup
		served.Go(func() { handler.ServeHTTP(w, r) })
		testkit.Advance(time.Second)

		add("")
		assert.EqualValues(t, 2, w.lines.Load(), "a single line doesn't wait")

		for range 100 {
			add("")
		}
		testkit.Advance(time.Millisecond)
		assert.EqualValues(t, 102, w.lines.Load())
		assert.EqualValues(t, 3, w.flushes.Load())

		add("close")
		served.Wait()
		assert.EqualValues(t, 104, w.lines.Load(), "the end of a stream doesn't wait")
		testkit.Advance(time.Second)
		assert.EqualValues(t, 4, w.flushes.Load(), "nothing uses the response after the handler has returned")
	}, testkit.WithKinds(counters()))
}
