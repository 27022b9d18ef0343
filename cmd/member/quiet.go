package main

import (
	"context"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/internal/gen/userpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
)

// quietUsers is the number of users that a load client calls so rarely that they are evicted in between.
const quietUsers = 20

// runQuiet visits the quiet users until ctx is done, and waits for the requests in flight. It does nothing if the
// members' idle timeout is zero.
func (l *load) runQuiet(ctx context.Context, idle time.Duration) {
	if idle == 0 {
		return
	}
	l.checker.ExpectEvictions(idle)

	silence := checker.Silence(idle)
	var wg sync.WaitGroup
	for i := range quietUsers {
		wg.Go(func() {
			next := time.NewTimer(silence / quietUsers * time.Duration(i)) // the users take turns
			defer next.Stop()
			for {
				select {
				case <-ctx.Done():
					return
				case <-next.C:
				}
				if l.visitQuiet(ctx, checker.QuietUser(i+1)) {
					next.Reset(silence)
				} else {
					next.Reset(loadInterval)
				}
			}
		})
	}
	wg.Wait()
}

// visitQuiet makes one request to a quiet user, and reports whether it succeeded.
func (l *load) visitQuiet(ctx context.Context, user string) bool {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()

	sent := time.Now()
	reply, err := userpb.NewUserGrainClient(l.node, user, grain.OfKind("user")).Visit(ctx, &userpb.Visit{})
	if err != nil {
		l.checker.QuietFailed(user)
		return false
	}
	l.checker.QuietAnswered(sent, l.accept(user, reply))
	return true
}
