package service

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

var errOutOfPaper = errors.New("out of paper")

// A failingProvider fails once its member is up.
type failingProvider struct{ cluster.Provider }

func (p failingProvider) Run(ctx context.Context, node cluster.Node) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		for changed := node.Changed(); node.Self().Status != cluster.Up && ctx.Err() == nil; changed = node.Changed() {
			select {
			case <-changed:
			case <-ctx.Done():
			}
		}
		time.AfterFunc(time.Second, stop) // Join has returned by then
	}()
	return errors.Join(p.Provider.Run(ctx, node), errOutOfPaper)
}

// A supervisor such as systemd restarts only a program that has exited.
func TestRun_ExitsWhenItIsStranded(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for a readiness check in real time")
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	err := Run(ctx, "shop", typedKinds, WithArgs("-store=:memory:", "-api=", "-provider=automanaged", "-bind=127.0.0.1:0"),
		WithCluster(func(c *cluster.Config) { c.Provider = failingProvider{c.Provider} }),
		func(p *program.Program) { p.Getenv, p.Stdout = environment(nil), io.Discard })

	assert.ErrorIs(t, err, errOutOfPaper)
	assert.NoError(t, ctx.Err())
}
