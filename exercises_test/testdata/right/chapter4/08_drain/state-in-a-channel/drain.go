// Package drain guards its state with a channel of capacity one. The steps run on a
// goroutine that every caller waits for.
package drain

import (
	"context"
	"errors"
	"fmt"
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

// Drainer gracefully removes one member from the cluster.
type Drainer struct {
	member  Member
	leaving chan bool
	over    chan struct{}
	err     error // set before over is closed
}

// New returns a Drainer for member. It admits all activations until Drain is called.
func New(member Member) *Drainer {
	d := &Drainer{member: member, leaving: make(chan bool, 1), over: make(chan struct{})}
	d.leaving <- false
	return d
}

// Admit rejects activations once Drain has been called.
func (d *Drainer) Admit(cluster.Identity) error {
	leaving := <-d.leaving
	d.leaving <- leaving
	if leaving {
		return fmt.Errorf("%w: retry on another member", actor.ErrNotDelivered)
	}
	return nil
}

// Drain removes the member from the cluster.
func (d *Drainer) Drain(ctx context.Context) error {
	second := <-d.leaving
	d.leaving <- true
	if second {
		select {
		case <-d.over:
			return d.err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	go func() {
		defer close(d.over)
		d.err = d.steps(ctx)
	}()
	<-d.over
	return d.err
}

func (d *Drainer) steps(ctx context.Context) error {
	err := within(ctx, 0.25, d.member.Cordon)
	tried := make(map[cluster.Identity]bool)
	for {
		var late []cluster.Identity
		for _, id := range d.member.Activations() {
			if !tried[id] {
				late = append(late, id)
				tried[id] = true
			}
		}
		if len(late) == 0 {
			return errors.Join(err, d.member.Withdraw(ctx))
		}
		err = errors.Join(err, within(ctx, 0.75, func(ctx context.Context) error {
			results := make(chan error, len(late))
			for _, id := range late {
				go func() { results <- d.member.Stop(ctx, id) }()
			}
			var all error
			for range late {
				all = errors.Join(all, <-results)
			}
			return all
		}))
	}
}

// within calls step with a context that expires after the given share of the remaining
// time.
func within(ctx context.Context, part float64, step func(context.Context) error) error {
	if end, ok := ctx.Deadline(); ok {
		left := time.Until(end)
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, end.Add(-time.Duration((1-part)*float64(left))))
		defer cancel()
	}
	return step(ctx)
}
