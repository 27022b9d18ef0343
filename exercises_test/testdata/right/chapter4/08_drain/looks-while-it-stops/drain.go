// Package drain polls for activations every few milliseconds while stops are in progress,
// so it finds late activations even if another one hangs.
package drain

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Member is the member to drain.
type Member interface {
	Cordon(ctx context.Context) error
	Activations() []cluster.Identity
	Stop(ctx context.Context, id cluster.Identity) error
	Withdraw(ctx context.Context) error
}

type outcome struct {
	over chan struct{}
	err  error
}

// Drainer gracefully removes one member from the cluster.
type Drainer struct {
	member Member
	begun  atomic.Pointer[outcome]
}

// New returns a Drainer for member. It admits all activations until Drain is called.
func New(member Member) *Drainer { return &Drainer{member: member} }

// Admit rejects activations once Drain has been called.
func (d *Drainer) Admit(id cluster.Identity) error {
	if d.begun.Load() == nil {
		return nil
	}
	return fmt.Errorf("%v: the member is leaving: %w", id, actor.ErrNotDelivered)
}

// Drain removes the member from the cluster.
func (d *Drainer) Drain(ctx context.Context) error {
	mine := &outcome{over: make(chan struct{})}
	if !d.begun.CompareAndSwap(nil, mine) {
		first := d.begun.Load()
		select {
		case <-first.over:
			return first.err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	defer close(mine.over)

	cordon, cancel := share(ctx, 1, 4)
	cordoned := d.member.Cordon(cordon)
	cancel()
	stopped := d.stopAll(ctx)
	mine.err = errors.Join(cordoned, stopped, d.member.Withdraw(ctx))
	return mine.err
}

func (d *Drainer) stopAll(ctx context.Context) error {
	var mu sync.Mutex
	var failed []error
	seen := map[cluster.Identity]struct{}{}
	running := 0
	ended := make(chan struct{})
	limit, cancel := share(ctx, 3, 4)
	defer func() { cancel() }()
	look := time.NewTicker(20 * time.Millisecond)
	defer look.Stop()
	for {
		for _, id := range d.member.Activations() {
			if _, known := seen[id]; known {
				continue
			}
			if limit.Err() != nil {
				cancel()
				limit, cancel = share(ctx, 3, 4)
			}
			seen[id] = struct{}{}
			running++
			go func(ctx context.Context) {
				if err := d.member.Stop(ctx, id); err != nil {
					mu.Lock()
					failed = append(failed, err)
					mu.Unlock()
				}
				ended <- struct{}{}
			}(limit)
		}
		if running == 0 {
			return errors.Join(failed...)
		}
		select {
		case <-ended:
			running--
		case <-look.C:
		}
	}
}

func share(ctx context.Context, part, of time.Duration) (context.Context, context.CancelFunc) {
	end, limited := ctx.Deadline()
	if !limited {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, time.Until(end)*part/of)
}
