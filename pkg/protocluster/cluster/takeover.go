package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

const (
	startTimeout = 30 * time.Second
	// takeoverMargin is the extra time allowed for joining after a takeover.
	takeoverMargin = 10 * time.Second
)

// joinWithTakeover calls Join with a timeout of startTimeout, which it extends while the node
// is waiting to replace unresponsive members.
func (c *Cluster) joinWithTakeover() error {
	ctx, cancel := context.WithCancelCause(context.Background()) //nolint:forbidigo // StartMember takes no context
	var clock sync.WaitGroup
	clock.Go(func() {
		for left := startTimeout; background.Sleep(ctx, left); {
			if left = c.takeover(); left == 0 {
				cancel(context.DeadlineExceeded)
			}
			left += takeoverMargin
		}
	})
	defer clock.Wait()
	defer cancel(nil)
	return c.Join(ctx)
}

// takeover returns how long the node must still wait before it can replace unresponsive
// members, or 0 if it is not waiting for that.
func (c *Cluster) takeover() time.Duration {
	if n := c.node.Load(); n != nil {
		return n.strict.takeover()
	}
	return 0
}
