package service

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// A loneMember has running calls until callsEnd.
type loneMember struct{ callsEnd, staysEnd time.Time }

func (m *loneMember) AwaitCallsAsSoleHost(_ context.Context, until time.Time) {
	<-time.After(min(time.Until(m.callsEnd), time.Until(until)))
}

func (*loneMember) WindsDown() bool { return false }

func (m *loneMember) LimitDeferrals(until time.Time) bool {
	m.staysEnd = until
	return true
}

func TestDrain_LoneMemberIsReadyUntilItsCallsEnd(t *testing.T) {
	const delay, allowed = 5 * time.Second, 9 * time.Second
	for _, takes := range []time.Duration{0, 4 * time.Second, time.Hour} {
		t.Run(takes.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				member := &loneMember{callsEnd: began.Add(takes)}
				d := &drain{node: cluster.New(actor.NewSystem(), nil), limit: 10 * time.Second}
				inspect.Of(d.node).Drainer.Store(new(inspect.Drainer(member)))
				running, terminate := context.WithCancel(t.Context())
				ready, stop := d.whileReady(running)
				defer stop()
				terminate()
				<-ready.Done()
				assert.Equal(t, min(takes, allowed), time.Since(began))

				<-time.After(delay)
				d.awaitLastCalls(t.Context())
				require.NoError(t, d.leave(running, slog.New(slog.DiscardHandler)))
				assert.Equal(t, delay+allowed, member.staysEnd.Sub(began), "all waits share -drain")
			})
		})
	}
}

// A waitHook is a member that calls the function instead of waiting for its calls.
type waitHook func()

func (h waitHook) AwaitCallsAsSoleHost(context.Context, time.Time) { h() }

func (waitHook) WindsDown() bool { return false }

func (waitHook) LimitDeferrals(time.Time) bool { return false }

func TestDrain_APIStaysOpenForCallsThatBeginDuringTheDelay(t *testing.T) {
	member, api := unusedAddress(t), unusedAddress(t)
	p := testProgram([]string{"-store=:memory:", "-address", member, "-api", api, "-shutdown-delay", "1h"},
		environment(nil), io.Discard)
	nodes := make(chan *cluster.Cluster, 1)
	p.Routes = append(p.Routes, func(_ *http.ServeMux, node *cluster.Cluster) { nodes <- node })
	running, terminate := context.WithCancel(t.Context())
	signals := make(chan os.Signal, 1)
	var done sync.WaitGroup
	done.Go(func() { assert.NoError(t, command(running, p, signals)) })
	exit := sync.OnceFunc(func() {
		terminate()
		signals <- os.Interrupt
		done.Wait()
	})
	defer exit()
	ready := func() bool { return probe(t.Context(), member, insecure.NewCredentials(), io.Discard) == nil }
	require.Eventually(t, ready, time.Minute, 20*time.Millisecond)
	terminate()
	require.Eventually(t, func() bool { return !ready() }, time.Minute, 20*time.Millisecond)

	var open bool
	inspect.Of(<-nodes).Drainer.Store(new(inspect.Drainer(waitHook(func() {
		if conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", api); err == nil {
			open = true
			assert.NoError(t, conn.Close())
		}
	}))))
	exit()
	assert.True(t, open, "the member must wait for its calls after the delay, and before it closes -api")
}

// LeaveWithin makes node leave as a service with the given -drain does. It is for the external tests.
func LeaveWithin(ctx context.Context, node *cluster.Cluster, limit time.Duration) error {
	return (&drain{node: node, limit: limit}).leave(ctx, slog.New(slog.DiscardHandler))
}
