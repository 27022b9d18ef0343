// Package drain is the exercise Drain: shutting down a member gracefully.
package drain

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Member is the member to drain. Its methods are safe for concurrent use, and return
// early with an error when ctx is done. Their errors already identify the step that
// failed.
type Member interface {
	// Cordon marks the member as leaving, and returns once the other members have seen
	// the change. After that, they place new activations elsewhere.
	Cordon(ctx context.Context) error
	// Activations returns the identities that are currently active on the member.
	Activations() []cluster.Identity
	// Stop stops an activation after it has handled its queued messages, and waits for it
	// to end.
	Stop(ctx context.Context, id cluster.Identity) error
	// Withdraw removes the member from the view.
	Withdraw(ctx context.Context) error
}

// Drainer gracefully removes one member from the cluster. It is safe for concurrent use.
type Drainer struct {
	member Member

	mu   sync.Mutex    // guards the fields below
	done chan struct{} // nil until the drain starts; closed when it finishes
	err  error         // result of the drain; set before done is closed
}

// New returns a Drainer for member. It admits all activations until Drain is called.
func New(member Member) *Drainer { return &Drainer{member: member} }

// Admit returns nil if id may be activated on the member. Once Drain has been called, it
// returns an error that matches [actor.ErrNotDelivered], so that the caller retries
// elsewhere.
func (d *Drainer) Admit(id cluster.Identity) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.done != nil {
		return fmt.Errorf("drain: cannot activate %s on a member that is leaving: %w", id, actor.ErrNotDelivered)
	}
	return nil
}

// Drain takes the member out of the cluster, so that no request is lost, no activation is
// left running and no identity is active twice. It runs every step even if an earlier one
// fails, and returns the joined errors. If ctx has a deadline, each step leaves time for
// the later ones.
//
// Drain is idempotent. A second call waits for the first and returns the same result, or
// returns ctx.Err() if its own ctx is done first.
func (d *Drainer) Drain(ctx context.Context) error {
	d.mu.Lock()
	if d.done == nil {
		d.done = make(chan struct{})
		d.mu.Unlock()
		d.err = d.drain(ctx)
		close(d.done)
		return d.err
	}
	d.mu.Unlock()
	select {
	case <-d.done:
		return d.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// drain runs the steps of a drain. It is called only once.
func (d *Drainer) drain(ctx context.Context) error {
	cordonCtx, cancel := withShare(ctx, 0.25)
	defer cancel()
	errs := []error{d.member.Cordon(cordonCtx)}

	seen := make(map[cluster.Identity]bool)
	for ids := d.unseen(seen); len(ids) > 0; ids = d.unseen(seen) { // activations admitted earlier may still appear
		errs = append(errs, d.stop(ctx, ids))
	}
	return errors.Join(append(errs, d.member.Withdraw(ctx))...)
}

// unseen returns the activations that are not in seen, and adds them to it.
func (d *Drainer) unseen(seen map[cluster.Identity]bool) (ids []cluster.Identity) {
	for _, id := range d.member.Activations() {
		if !seen[id] {
			seen[id] = true
			ids = append(ids, id)
		}
	}
	return ids
}

// stop stops ids concurrently. Each call gets a new timeout, because an earlier round may
// have used up its own.
func (d *Drainer) stop(ctx context.Context, ids []cluster.Identity) error {
	ctx, cancel := withShare(ctx, 0.75)
	defer cancel()
	errs := make([]error, len(ids))
	var stops sync.WaitGroup
	for i, id := range ids {
		stops.Go(func() { errs[i] = d.member.Stop(ctx, id) })
	}
	stops.Wait()
	return errors.Join(errs...)
}

// withShare returns a context that expires after the given share of ctx's remaining time.
func withShare(ctx context.Context, share float64) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithTimeout(ctx, time.Duration(share*float64(time.Until(deadline))))
	}
	return context.WithCancel(ctx)
}
