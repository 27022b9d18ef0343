package service

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// A loneMember has running calls until callsEnd.
type loneMember struct{ callsEnd, staysEnd time.Time }

func (m *loneMember) AwaitLastCalls(_ context.Context, until time.Time) {
	<-time.After(min(time.Until(m.callsEnd), time.Until(until)))
}

func (m *loneMember) LimitStays(until time.Time) bool {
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
