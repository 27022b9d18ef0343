package state_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A step is a message that a scripted actor runs as its handler. It cannot be sent to
// another node.
type step func(ctx actor.Context)

// scripted returns the kind "account", which runs each step it receives and passes other
// messages to handle, if that is not nil. It is deactivated after three idle seconds.
func scripted(handle step, opts ...cluster.KindOption) cluster.Kind {
	return cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		if f, ok := ctx.Message().(step); ok {
			f(ctx)
			ctx.Respond(true)
		} else if handle != nil {
			handle(ctx)
		}
	}), append(opts, cluster.WithIdleTimeout(3*time.Second))...)
}

// A script drives the identity ada on a cluster with one member.
type script struct {
	*testing.T

	node *testkit.Node
}

func runScript(t *testing.T, f func(s script), kinds ...cluster.Kind) {
	t.Helper()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) { f(script{t, c.Node(0)}) }, testkit.WithKinds(kinds...))
}

func (s script) try(f step, opts ...cluster.CallOption) error {
	_, err := s.node.Request(s.Context(), ada, f, opts...)
	return err
}

func (s script) do(f step) {
	s.Helper()
	require.NoError(s, s.try(f))
}

// deactivate waits until the actor has been deactivated.
func (s script) deactivate() { testkit.Advance(8 * time.Second) }

// scaled returns the size of a test's workload, which is smaller with -short.
func scaled(short, long int) int {
	if testing.Short() {
		return short
	}
	return long
}
