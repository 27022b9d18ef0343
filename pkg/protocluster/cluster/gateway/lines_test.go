package gateway_test

import (
	"compress/gzip"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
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
