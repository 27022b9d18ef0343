//go:build integration

package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/internal/release"
	"github.com/protocluster/workshop/internal/ports"
)

// A service that names no provider gossips in v0.16.0, and uses its database now. Its copies should all be stopped for that upgrade. If
// they are rolled anyway, in either direction, they form two clusters on one database. Calls may then fail, but no acknowledged write is lost.
func TestService_RollingOverTheDefaultProviderLosesNoWrite(t *testing.T) {
	old, current := buildService(t, release.Latest(t, checkout), "bank"), buildService(t, checkout, "bank")
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()

	b := &bank{t: t, store: filepath.Join(t.TempDir(), "bank.db"), ports: ports.Reserve(t, 2)}
	replace := func(i int, program string) {
		if b.members[i] != nil {
			b.members[i].terminate(ctx)
		}
		b.members[i] = launch(t, fmt.Sprint("copy ", i), program, "-kind=east", "-store", b.store, "-api", fmt.Sprint("127.0.0.1:", b.ports[i]))
		b.members[i].awaitLog(ctx, "up")
	}
	replace(0, old)
	replace(1, old)

	var attempted, acknowledged atomic.Int64
	var mu sync.Mutex
	totals := map[string]bool{} // a lost write would make two replies report the same total
	for _, step := range []struct {
		member  int
		program string
	}{{0, current}, {1, current}, {1, old}, {0, old}, {0, current}, {1, current}} {
		replace(step.member, step.program)

		before := acknowledged.Load()
		var sending sync.WaitGroup
		for _, port := range b.ports {
			sending.Go(func() {
				for range 10 {
					attempted.Add(1)
					if total, ok := sendCent(ctx, port); ok {
						acknowledged.Add(1)
						mu.Lock()
						assert.False(t, totals[total], "two transfers were acknowledged with %s", total)
						totals[total] = true
						mu.Unlock()
					}
				}
			})
		}
		sending.Wait()
		t.Logf("%d of 20 transfers were acknowledged", acknowledged.Load()-before)
	}

	var sent int64
	_, err := fmt.Sscanf(b.transfer(ctx, t, 0, "from=east"), "{Sent:%d", &sent)
	require.NoError(t, err)
	assert.GreaterOrEqual(t, acknowledged.Load(), int64(60), "too few writes to show anything")
	assert.GreaterOrEqual(t, sent, acknowledged.Load())
	assert.LessOrEqual(t, sent, attempted.Load())
}

// sendCent makes a bank's account send one cent. If that is acknowledged in time, it returns how much the account has sent in all.
func sendCent(ctx context.Context, port int) (total string, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	url := fmt.Sprintf("http://127.0.0.1:%d/transfer?from=east&to=east&cents=1", port)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, nil)
	if err != nil {
		return "", false
	}

	request.Close = true // the member may be replaced before the next request
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", false
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	total, _, _ = strings.Cut(string(body), " ")
	return total, err == nil && response.StatusCode == http.StatusOK
}
