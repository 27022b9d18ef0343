package main

import (
	"context"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/labconsul"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
)

func TestTrap_AppliesEachFault(t *testing.T) {
	wants := map[fault]struct{ appliedWhileHeld, breaks, releasesItself bool }{
		lostRequest:  {breaks: true},
		strayRequest: {breaks: true},
		lateRequest:  {releasesItself: true},
		lostAnswer:   {appliedWhileHeld: true},
		brokenAnswer: {appliedWhileHeld: true, breaks: true},
		lateAnswer:   {appliedWhileHeld: true, releasesItself: true},
	}
	require.ElementsMatch(t, allFaults, slices.Collect(maps.Keys(wants)), "each fault needs a row")
	consul, err := labconsul.Start(t.Context(), labproc.Fake, nil)
	require.NoError(t, err)
	defer consul.Stop()
	l := newLab(scratch.Options{}, consul)
	for f, want := range wants {
		t.Run(f.name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			m, held := &member{world: l.newWorld(ctx, f.name), name: "n1"}, &trap{fault: f, kind: write}
			m.proxy.trap.Store(held)
			server := httptest.NewServer(m)
			t.Cleanup(server.Close)
			path := "/v1/kv/" + m.prefix + "wallet"
			applied := func() bool {
				r, err := send(ctx, http.MethodGet, consul.Address+path, nil)
				require.NoError(t, err)
				return r.status == http.StatusOK
			}
			outcome := make(chan error, 1)
			go func() {
				_, err := send(ctx, http.MethodPut, server.Listener.Addr().String()+path, []byte("1"))
				outcome <- err
			}()

			require.True(t, await(ctx, forever, func() bool { return held.caught.Load() || held.done.Load() }))
			require.True(t, held.caught.Load(), "the call must be held")
			assert.Equal(t, want.appliedWhileHeld, applied())
			assert.Equal(t, want.releasesItself, held.due.Load() != nil)

			if want.releasesItself {
				held.due.Store(new(time.Now()))
			} else {
				held.released.Store(true)
			}
			require.True(t, await(ctx, forever, held.done.Load))
			assert.True(t, applied(), "the call must outlive its connection")
			assert.Equal(t, want.breaks, <-outcome != nil)
		})
	}
}

func TestTrap_AHeldCallReachesConsulAfterItsMemberGivesUp(t *testing.T) {
	consul, err := labconsul.Start(t.Context(), labproc.Fake, nil)
	require.NoError(t, err)
	defer consul.Stop()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	m, held := &member{world: newLab(scratch.Options{}, consul).newWorld(ctx, "held"), name: "n1"}, &trap{kind: write}
	m.proxy.trap.Store(held)
	server := httptest.NewServer(m)
	t.Cleanup(server.Close)
	path := "/v1/kv/" + m.prefix + "wallet"

	waiting, giveUp := context.WithCancel(ctx)
	go func() {
		defer giveUp()
		await(ctx, forever, held.caught.Load)
	}()
	_, err = send(waiting, http.MethodPut, server.Listener.Addr().String()+path, []byte("1"))
	require.ErrorIs(t, err, context.Canceled)
	require.True(t, await(ctx, forever, m.proxy.timedOut.Load), "the proxy must notice that the member has given up")

	held.released.Store(true)
	require.True(t, await(ctx, forever, held.done.Load))
	r, err := send(ctx, http.MethodGet, consul.Address+path, nil)
	require.NoError(t, err)
	assert.Equal(t, http.StatusOK, r.status)
}
