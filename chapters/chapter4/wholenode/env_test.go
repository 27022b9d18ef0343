package main

import (
	"context"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/chapters/chapter4/wholenode/whole"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
)

func TestRegistry_EachEpochHasOneView(t *testing.T) {
	fake := httptest.NewServer(consultest.NewServer())
	defer fake.Close()
	var joins sync.WaitGroup
	epochs, lost := make([]int, 8), make(chan error, 1)
	var last *registry
	for i := range epochs {
		r, err := openRegistry(fake.Listener.Addr().String(), fmt.Sprint("n", i), lost)
		require.NoError(t, err)
		last = r
		joins.Go(func() {
			view, err := r.Heartbeat([]string{"user"})
			assert.NoError(t, err)
			epochs[i] = view.Epoch
		})
	}
	joins.Wait()
	assert.ElementsMatch(t, []int{1, 2, 3, 4, 5, 6, 7, 8}, epochs)

	_, err := last.kv.Delete(key, nil)
	require.NoError(t, err)
	_, err = last.Heartbeat([]string{"user"})
	require.ErrorIs(t, err, errViewLost)
	assert.Len(t, lost, 1)
}

// After an election, Consul's old leader may answer any read that doesn't ask for consistency.
func TestRegistry_IgnoresAnOldLeader(t *testing.T) {
	leader, oldLeader := consultest.NewServer(), consultest.NewServer()
	var elected atomic.Bool
	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if elected.Load() && r.Method == http.MethodGet && !r.URL.Query().Has("consistent") {
			oldLeader.ServeHTTP(w, r)
			return
		}
		leader.ServeHTTP(w, r)
	}))
	defer agent.Close()
	r, err := openRegistry(agent.Listener.Addr().String(), "n1", make(chan error, 1))
	require.NoError(t, err)
	before, err := r.Heartbeat([]string{"user"})
	require.NoError(t, err)

	elected.Store(true)
	after, err := r.Heartbeat([]string{"user"})
	require.NoError(t, err)
	assert.Equal(t, before, after)
}

func TestRegistry_TrustsTheCertificateInTheEnvironment(t *testing.T) {
	fake := httptest.NewTLSServer(consultest.NewServer())
	defer fake.Close()
	_, err := openRegistry(fake.URL, "n1", nil)
	require.ErrorContains(t, err, "certificate")

	file := filepath.Join(t.TempDir(), "ca.pem")
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: fake.Certificate().Raw})
	require.NoError(t, os.WriteFile(file, certificate, 0o600))
	t.Setenv("CONSUL_CACERT", file)

	_, err = openRegistry(fake.URL, "n1", nil)
	require.NoError(t, err)
}

func TestSend_IsNotDeliveredOnlyIfNothingArrived(t *testing.T) {
	address := freeAddresses(t, 1)[0]
	_, err := network{}.Send(t.Context(), address, whole.Request{})
	require.ErrorIs(t, err, whole.ErrNotDelivered)

	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
	require.NoError(t, err)
	defer listener.Close()
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	served := make(chan struct{})
	go func() {
		_ = serve(listener, func(ctx context.Context, _ whole.Request) (none whole.Reply) {
			giveUp()
			<-ctx.Done()
			close(served)
			return none
		})
	}()
	_, err = network{}.Send(ctx, address, whole.Request{})
	require.Error(t, err)
	assert.NotErrorIs(t, err, whole.ErrNotDelivered)
	<-served
}
