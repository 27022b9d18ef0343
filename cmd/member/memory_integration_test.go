//go:build integration && linux

package main

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"github.com/protocluster/workshop/cmd/internal/gen/userpb"
	"github.com/protocluster/workshop/internal/process/processtest"
)

// A member with the limits of docker-compose.yml stays below the 256 MB that the
// file allows it, whatever the callers of its gateway do.
func TestGateway_MemoryIsBounded(t *testing.T) {
	program := processtest.Build(t, checkout, "./cmd/member")
	for name, load := range map[string]func(ctx context.Context, t *testing.T, dial func() *grpc.ClientConn){
		"long identities":        longIdentities,
		"calls without requests": callsWithoutRequests,
		"many identities":        manyIdentities,
	} {
		t.Run(name, func(t *testing.T) {
			at := free(t, 2)
			member := launch(t, "m1", program, "-cluster", "memory", "-bind", at[0], "-gateway", at[1])
			ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
			defer cancel()
			dial := func() *grpc.ClientConn { return connect(t, at[1], insecure.NewCredentials()) }
			conn := dial()
			awaitServing(ctx, t, conn)

			load(ctx, t, dial)

			require.Eventually(t, func() bool {
				_, err := visit(ctx, conn, "ada")
				return err == nil
			}, time.Minute, 100*time.Millisecond, "the gateway did not recover")
			peak := peakRSS(t, member.Pid())
			t.Logf("peak RSS: %d MB", peak>>20)
			assert.Less(t, peak, 256<<20)
		})
	}
}

func longIdentities(ctx context.Context, t *testing.T, dial func() *grpc.ClientConn) {
	conn := dial()
	for i := range 200 {
		_, err := visit(ctx, conn, strconv.Itoa(i)+strings.Repeat("x", 1<<20))
		require.Error(t, err)
	}
}

// callsWithoutRequests opens 30,000 calls. It spreads them over 120 connections,
// because a client queues calls beyond the limit for one connection.
func callsWithoutRequests(ctx context.Context, t *testing.T, dial func() *grpc.ClientConn) {
	ctx = metadata.AppendToOutgoingContext(ctx, "grain-identity", "ada")
	var calls []grpc.ClientStream
	for range 120 {
		conn := dial()
		for range 250 {
			call, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true}, "/workshop.user.User/Visit")
			require.NoError(t, err)
			calls = append(calls, call)
		}
	}
	for _, call := range calls {
		require.Error(t, call.RecvMsg(new(userpb.Visited)))
	}
	require.NoError(t, ctx.Err(), "the gateway did not end the calls")
}

func manyIdentities(ctx context.Context, t *testing.T, dial func() *grpc.ClientConn) {
	conn := dial()
	var next atomic.Int64
	var callers sync.WaitGroup
	for range 64 {
		callers.Go(func() {
			for i := next.Add(1); i <= 200_000; i = next.Add(1) {
				if _, err := visit(ctx, conn, fmt.Sprintf("%0100d", i)); !assert.NoError(t, err) {
					return
				}
			}
		})
	}
	callers.Wait()
}

// peakRSS returns the largest resident set size that a process has had, in bytes.
func peakRSS(t *testing.T, pid int) int {
	t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	require.NoError(t, err)
	match := regexp.MustCompile(`VmHWM:\s+(\d+) kB`).FindSubmatch(status)
	require.NotNil(t, match, "the member has exited")
	kB, err := strconv.Atoi(string(match[1]))
	require.NoError(t, err)
	return kB << 10
}
