//go:build integration

package service_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// startUpToStore runs a service until it has opened its store, and returns nil if it got that far.
func startUpToStore(ctx context.Context, url string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	opened := false
	err := service.Run(ctx, "shop", func(store state.Store) []cluster.Kind {
		if _, opened = store.(*postgres.Store); opened {
			cancel()
		}
		return nil
	}, service.WithArgs("-provider=database", "-api=127.0.0.1:0", "-store", url))
	if opened {
		return nil
	}
	return fmt.Errorf("the store was not opened: %w", err)
}

func TestWaitsBehindPgBouncer(t *testing.T) {
	server := postgrestest.Start(t, "fsync = off")
	url := server.PgBouncer(t)
	for _, mistake := range []string{" dbname=missing", " search_path=shop"} {
		began := time.Now()
		require.ErrorContains(t, startUpToStore(t.Context(), url+mistake), "08P01")
		require.Less(t, time.Since(began), 20*time.Second, "waiting won't fix%s", mistake)
	}

	server.Stop()
	require.Eventually(t, func() bool { // PgBouncer queues its clients until it has failed to connect
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		_, err := postgres.Open(ctx, url)
		return strings.Contains(fmt.Sprint(err), "08P01")
	}, 20*time.Second, 10*time.Millisecond)
	started := make(chan error, 1)
	go func() { started <- startUpToStore(t.Context(), url) }()
	require.Never(t, func() bool { return len(started) > 0 }, 500*time.Millisecond, 10*time.Millisecond)
	server.Restart()
	require.NoError(t, <-started)
}
