// Package drain works through a list of steps, each with a share of the time. Late
// activations get an extra step, which is inserted along the way.
package drain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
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
	member Member

	lock    sync.RWMutex
	leaving bool
	ended   context.Context // its cause is the drain's error
}

var errNone = errors.New("no error")

// New returns a Drainer for member. It admits all activations until Drain is called.
func New(member Member) *Drainer { return &Drainer{member: member} }

// Admit rejects activations once Drain has been called.
func (d *Drainer) Admit(id cluster.Identity) error {
	d.lock.RLock()
	defer d.lock.RUnlock()
	if d.leaving {
		return fmt.Errorf("start %s: %w", id, actor.ErrNotDelivered)
	}
	return nil
}

// Drain removes the member from the cluster.
func (d *Drainer) Drain(ctx context.Context) error {
	d.lock.Lock()
	if d.leaving {
		ended := d.ended
		d.lock.Unlock()
		select {
		case <-ended.Done():
			if err := context.Cause(ended); err != errNone {
				return err
			}
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	ended, end := context.WithCancelCause(context.Background())
	d.leaving, d.ended = true, ended
	d.lock.Unlock()

	err := d.work(ctx)
	if err == nil {
		end(errNone)
	} else {
		end(err)
	}
	return err
}

type step struct {
	quarters time.Duration // share of the time remaining when the step starts
	do       func(ctx context.Context) error
}

func (d *Drainer) work(ctx context.Context) error {
	var stopped []cluster.Identity
	var stops func(ctx context.Context) error
	plan := []step{{1, d.member.Cordon}, {3, func(ctx context.Context) error { return stops(ctx) }}, {4, d.member.Withdraw}}
	stops = func(ctx context.Context) error {
		active := slices.DeleteFunc(slices.Clone(d.member.Activations()), func(id cluster.Identity) bool {
			return slices.Contains(stopped, id)
		})
		if len(active) == 0 {
			return nil
		}
		stopped = append(stopped, active...)
		plan = slices.Insert(plan, 0, step{3, stops}) // check again, with a new timeout
		var all sync.WaitGroup
		errs := make([]error, len(active))
		for i := range active {
			all.Add(1)
			go func() {
				defer all.Done()
				errs[i] = d.member.Stop(ctx, active[i])
			}()
		}
		all.Wait()
		return errors.Join(errs...)
	}
	var errs []error
	for len(plan) > 0 {
		next := plan[0]
		plan = plan[1:]
		mine, cancel := ctx, context.CancelFunc(func() {})
		if end, ok := ctx.Deadline(); ok && next.quarters < 4 {
			mine, cancel = context.WithTimeout(ctx, time.Until(end)/4*next.quarters)
		}
		errs = append(errs, next.do(mine))
		cancel()
	}
	return errors.Join(errs...)
}
