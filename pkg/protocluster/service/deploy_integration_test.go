//go:build integration && (linux || darwin)

package service_test

import (
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
)

// A slowMember is a process of testdata/slow.
type slowMember struct {
	*processtest.Process

	t   *testing.T
	api string
}

func startSlowMember(t *testing.T, program, store string) *slowMember {
	t.Helper()
	api := fmt.Sprint("127.0.0.1:", ports.Reserve(t, 1)[0])
	p := processtest.Start(t, exec.Command(program, "-provider=database", "-lookup=partition", "-store", store, "-api", api, "-drain=40s"))
	p.Expect(t.Context(), `"msg":"up"`)
	return &slowMember{p, t, api}
}

// call makes a request about a wallet, which must succeed.
func (m *slowMember) call(method string, wallet int) string {
	request, err := http.NewRequestWithContext(m.t.Context(), method, fmt.Sprintf("http://%s/wallets/%d", m.api, wallet), nil)
	require.NoError(m.t, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(m.t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(m.t, err)
	require.Equal(m.t, http.StatusOK, response.StatusCode, "%s", body)
	return string(body)
}

// Each of three members is replaced just after thirty more calls of 30 seconds have begun.
func TestDeploy_RepeatsNoRunningCall(t *testing.T) {
	t.Parallel()
	program := processtest.Build(t, "../../..", "./pkg/protocluster/service/testdata/slow")
	store := postgrestest.Start(t, "max_connections = 300").URL()
	var members []*slowMember
	for range 3 {
		members = append(members, startSlowMember(t, program, store))
	}
	var wallets, reads int
	var slowest time.Duration
	readAll := func() (finished int) {
		for wallet := range wallets {
			began := time.Now()
			if members[len(members)-1].call(http.MethodGet, wallet) == "1" {
				finished++
			}
			reads, slowest = reads+1, max(slowest, time.Since(began))
		}
		return finished
	}
	for _, old := range members[:3] {
		for range 30 {
			old.call(http.MethodPost, wallets)
			wallets++
		}
		members = append(members, startSlowMember(t, program, store))
		require.NoError(t, old.Terminate())
		for !old.Exited() && background.Sleep(t.Context(), 50*time.Millisecond) {
			readAll()
		}
		require.NoError(t, old.Wait())
		assert.Contains(t, old.Output(), "waiting for running calls before leaving")
	}
	require.Eventually(t, func() bool { return readAll() == wallets }, time.Minute, 100*time.Millisecond)
	var began int
	for _, m := range members {
		began += strings.Count(m.Output(), `"msg":"work began"`)
	}
	t.Logf("%d calls began their work %d times, and the slowest of %d reads took %v", wallets, began, reads, slowest)
	assert.Equal(t, wallets, began)
}
