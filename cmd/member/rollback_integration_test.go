//go:build integration

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/pgserver"
	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/servers"
)

// A balancer spreads the operations of testdata/meter over the members that are in service.
type balancer struct {
	turn atomic.Int64

	mu    sync.RWMutex // each operation holds it for reading, so a member that has been removed has none in progress
	ports []int
}

func (b *balancer) add(port int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.ports = append(b.ports, port)
}

func (b *balancer) remove(port int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.ports = slices.DeleteFunc(b.ports, func(p int) bool { return p == port })
}

var errNoMethod = errors.New("the grain's release lacks the method")

func (b *balancer) do(ctx context.Context, operation, name string) ([]byte, error) {
	b.mu.RLock()
	defer b.mu.RUnlock()
	url := fmt.Sprintf("http://127.0.0.1:%d/do/%s/%s", b.ports[int(b.turn.Add(1))%len(b.ports)], operation, name)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, nil)
	if err != nil {
		return nil, err
	}
	request.Close = true // the member may be replaced before the next request
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	switch response.StatusCode {
	case http.StatusOK:
		return body, err
	case http.StatusNotImplemented:
		return nil, errNoMethod
	}
	return nil, fmt.Errorf("%s %s: %s", operation, name, body)
}

// readings is the state of a meter in the second release.
type readings struct{ Calls, Sends, Publications, Awards int64 }

func startPostgres(t *testing.T) (url string) {
	t.Helper()
	binary, err := servers.FindPostgres()
	require.NoError(t, err)
	server, err := pgserver.New(t.Context(), binary)
	require.NoError(t, err)
	t.Cleanup(func() { _ = server.Remove() })
	require.NoError(t, server.Start(t.Context()))
	return server.Place()
}

// Three members get a release that adds a field and a method, are rolled back, and get it again. No operation may fail, except that
// an old member lacks the new method, and each must take effect once.
func TestService_SurvivesDeploysAndARollback(t *testing.T) {
	const meters, emptied, pace, steady = 24, 6, 10 * time.Millisecond, time.Second
	program, store := buildService(t, checkout, "meter"), startPostgres(t)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()

	api, peer, b := ports.Reserve(t, 3), ports.Reserve(t, 3), new(balancer)
	var members [3]*process
	deploy := func(release string) {
		t.Setenv("RELEASE", release)
		for i := range members {
			if members[i] != nil {
				b.remove(api[i])
				members[i].Stop(ctx)
				require.NoError(t, members[i].Wait(), "member %d has not left cleanly", i)
			}
			members[i] = launch(t, fmt.Sprint("member ", i), program, "-store", store,
				"-address", fmt.Sprint("127.0.0.1:", peer[i]), "-api", fmt.Sprint("127.0.0.1:", api[i]))
			members[i].awaitLog(ctx, "up")
			b.add(api[i])
			<-time.After(steady)
		}
	}
	deploy("1")
	for i := range meters {
		_, err := b.do(ctx, "subscribe", fmt.Sprint(i))
		require.NoError(t, err)
	}

	// The last grains get only awards, and calls that return their other fields to zero. Each field of want has one writer.
	var want [meters + emptied]readings
	var publications int64
	var load sync.WaitGroup
	var over atomic.Bool
	stop := func() { over.Store(true); load.Wait() }
	defer stop()
	succeeds := func(operation string, i int) int64 {
		_, err := b.do(ctx, operation, fmt.Sprint(i))
		if operation == "award" && errors.Is(err, errNoMethod) || !assert.NoError(t, err) {
			return 0
		}
		return 1
	}
	for _, operate := range []func(n int){
		func(n int) { want[n%meters].Calls += succeeds("add", n%meters) },
		func(n int) { want[n%meters].Sends += succeeds("send", n%meters) },
		func(n int) { want[n%len(want)].Awards += succeeds("award", n%len(want)) },
		func(n int) {
			i := meters + n%emptied
			want[i].Calls += succeeds("add", i) - succeeds("subtract", i)
		},
		func(int) {
			publications += succeeds("publish", 0)
			<-time.After(5 * pace) // each is a message to every meter
		},
	} {
		load.Go(func() {
			for n := 0; !over.Load() && ctx.Err() == nil; n++ {
				operate(n)
				<-time.After(pace)
			}
		})
	}
	for _, release := range []string{"2", "1", "2"} {
		deploy(release)
	}
	stop()

	var total readings
	for i := range want {
		if i < meters {
			want[i].Publications = publications
		}
		require.Positive(t, want[i].Awards, "grain %d", i)
		total = readings{total.Calls + want[i].Calls, total.Sends + want[i].Sends, publications, total.Awards + want[i].Awards}
	}
	t.Logf("accepted: %+v", total)
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		var got [len(want)]readings
		for i := range got {
			data, err := b.do(ctx, "get", fmt.Sprint(i))
			require.NoError(c, err)
			require.NoError(c, json.Unmarshal(data, &got[i]))
		}
		assert.Equal(c, want, got)
	}, 20*time.Second, time.Second)
}
