package state

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

// checkpointEvery limits the time that a projection spends on events between checkpoints.
const checkpointEvery = time.Second

// Projection returns a kind, named "projection-" + name, that calls handle for each event of
// an event-sourced kind, in the same order as [Follow]. Add it to some or all of the members.
// One of them runs the projection at a time, and stores its position in store, so that it
// resumes after a crash or a move. A projection with a new name starts at the first event.
//
// Delivery is at least once: after a crash, up to a second's worth of events is repeated. If
// handle fails or panics, the event is retried with backoff, and later events wait. handle must
// return when its context is done.
//
// The options configure the kind. Unless it is strict (see [cluster.Strict]), two members may
// run it briefly while they disagree on the membership.
func Projection[E any](name string, store Store, kind string, t Type[E], handle func(ctx context.Context, e Event, event *E) error,
	opts ...cluster.KindOption) cluster.Kind {
	name = "projection-" + name
	c, err := t.codec()
	if handle == nil {
		err = errors.Join(err, errors.New("the handler is nil"))
	}
	apply := func(ctx context.Context, e Event) error {
		return handleEvent(c, e, func(e Event, event *E) error { return handle(ctx, e, event) })
	}
	props := actor.PropsFromProducer(func() actor.Actor { return &projection{store: store, kind: kind, apply: apply} })
	k := cluster.NewKind(name, props, append([]cluster.KindOption{
		Keep(store, Type[checkpoint]{}),
		cluster.WithBackground(func(ctx context.Context, c *cluster.Cluster) {
			keepActive(ctx, c, name, func(context.Context) []int { return []int{0} })
		}),
	}, opts...)...)
	if err != nil {
		k.Refuse(fmt.Errorf("state: kind %q: %w", name, err))
	}
	return k
}

// checkpoint is the stored state of a projection.
type checkpoint struct{ Position uint64 }

// A projection is the virtual actor that runs a [Projection]. Its identity is "0".
type projection struct {
	grains.Private

	store    Store
	kind     string
	apply    func(ctx context.Context, e Event) error
	failures int // in a row
}

// Receive implements [actor.Actor].
func (p *projection) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started:
		if id, _ := cluster.IdentityOf(ctx); id.Identity != "0" {
			ctx.Respond(errors.New("state: no such projection runner; this kind is internal to the library"))
			ctx.Stop(ctx.Self())
			return
		}
		ctx.System().Scheduler().SendOnce(0, ctx.Self(), poll{})
	case poll:
		p.poll(ctx)
	}
}

// poll handles the next events, advances the checkpoint and schedules the next poll.
func (p *projection) poll(ctx actor.Context) {
	at := Of[checkpoint](ctx)
	position := at.Position // written by the goroutine below, so that it survives a panic
	actor.Reenter(ctx, func(ctx context.Context) (bool, error) { return p.advance(ctx, &position) }, func(more bool, err error) {
		delay := followInterval
		if position != at.Position || err == nil {
			at.Position, p.failures = position, 0
		}
		if err != nil && ctx.Err() == nil {
			p.failures++
			delay = backoff.Delay(p.failures, followInterval, 10*time.Second)
			id, _ := cluster.IdentityOf(ctx)
			ctx.System().Logger().Warn("state: projection failed and will be retried", "kind", id.Kind, "after", position, "error", err)
		} else if more {
			delay = 0
		}
		ctx.System().Scheduler().SendOnce(delay, ctx.Self(), poll{})
	})
}

// advance handles some of the events after *position, and reports whether there may be more.
func (p *projection) advance(ctx context.Context, position *uint64) (more bool, err error) {
	var events []Event
	if err := storecall.Observe(cluster.FromContext(ctx), storecall.Once(ctx, storecall.Timeout, func(ctx context.Context) (err error) {
		events, err = p.store.Feed(ctx, p.kind, *position, pageSize)
		return err
	})); err != nil {
		return false, err
	}
	began := time.Now()
	for _, e := range events {
		if ctx.Err() != nil || time.Since(began) >= checkpointEvery {
			return true, nil //nolint:nilerr // the caller still saves the checkpoint
		}
		if err := p.apply(ctx, e); err != nil {
			return false, err
		}
		*position = e.Position
	}
	return len(events) == pageSize, nil
}
