package cluster

import (
	"context"
	"sync"
	"time"
)

const (
	// connectTimeout is how long a new client waits for a member's first reply.
	connectTimeout = 250 * time.Millisecond
	// reconnectInterval is how often a client checks its connections. It skips one check
	// before redialing, because a member that has just disconnected may be leaving.
	reconnectInterval = time.Second
)

// connectToMembers keeps a client connected to every member until ctx is done. A member can send
// to a client's actors only over a connection that the client opened, and a virtual actor
// that holds such a PID may be on any member. It closes done once every member of the
// first view has replied or timed out.
func (n *node) connectToMembers(ctx context.Context, done chan<- struct{}) {
	first := sync.OnceFunc(func() { close(done) })
	defer first()
	again := time.NewTicker(reconnectInterval)
	defer again.Stop()
	met := make(map[string]time.Time) // when each member was last connected or dialed, by ID
	for {
		view, changed := n.cluster.view.Load()
		now := make(map[string]time.Time, len(view.Members))
		var answers sync.WaitGroup
		for _, m := range view.Members {
			last, known := met[m.ID]
			if n.remote.Connected(m.Address) {
				last = time.Now()
			} else if !known || time.Since(last) > reconnectInterval*3/2 {
				last = time.Now()
				answers.Go(func() { n.fetchLoads(ctx, m, connectTimeout) })
			}
			now[m.ID] = last
		}
		met = now
		answers.Wait()
		first()
		select {
		case <-changed:
		case <-again.C:
		case <-ctx.Done():
			return
		}
	}
}
