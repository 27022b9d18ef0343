package storeclient

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// This file makes the saves that no caller would retry wait while the store is overloaded, because they can't be rejected. The
// member's admission.ConcurrencyLimiter has a few permits for such saves, and a wait queue for the rest.

// giveUpCheckEvery is how often a call that is in the wait queue checks whether it should give up.
const giveUpCheckEvery = time.Second

// A Ticket is one message's request for a permit.
type Ticket = admission.Ticket

// A Pacing describes a save with changes that no caller waits for. Any other save has the zero value.
type Pacing struct {
	Ticket      *admission.Ticket // may already hold a permit
	CallerWaits bool              // a reply waits for the same save
	Stopping    bool              // it is the actor's last save, which holds up the next activation
	Bytes       int               // the memory that it holds while it is retried
}

// urgent reports whether something waits for the save. It then gets into the wait queue only after a timeout, and at the front.
func (p Pacing) urgent() bool { return p.CallerWaits || p.Stopping }

// WriteUntilAnswered is like Write for changes that no caller waits for. It keeps trying until the store answers, or the activation of ctx
// gives up. While the store is overloaded, it first waits for a permit in the member's limiter. It always makes an attempt.
func (c *Client) WriteUntilAnswered(ctx context.Context, p Pacing, f func(ctx context.Context) error) error {
	limiter := &c.queues.SaveLimiter
	system := c.node.System().Internal(hooks.Key{})
	mayWait := func() bool { return limiter.Overloaded() && !system.Stopped(ctx) }

	first := withRetries()
	if limiter.Full() {
		stillOverloaded := true
		if !p.urgent() {
			stillOverloaded = c.awaitPermit(ctx, p, mayWait)
		}
		// Many members can keep the store's queue longer than AttemptTimeout. One that made short attempts would then get no save
		// through, and take the overload for an outage.
		if stillOverloaded {
			first = withLongAttempts()
		}
	}
	return c.retryUntilAnswered(ctx, p, first, f)
}

// AwaitPermit waits for a permit in the member's limiter, before a message runs. It returns without one if ctx is done,
// or the store stops making progress.
func (c *Client) AwaitPermit(ctx context.Context, ticket *admission.Ticket) {
	c.awaitPermit(ctx, Pacing{Ticket: ticket}, func() bool { return ctx.Err() == nil && c.queues.SaveLimiter.Overloaded() })
}

// awaitPermit waits until the limiter has room for p, while another worker runs the other actors. It returns false once mayWait does.
func (c *Client) awaitPermit(ctx context.Context, p Pacing, mayWait func() bool) bool {
	limiter := &c.queues.SaveLimiter
	if !limiter.Full() {
		return mayWait()
	}

	ready := make(chan struct{})
	done := ctx.Done()
	waits := limiter.Join(p.Ticket, p.urgent(), func() bool { close(ready); return true })
	defer c.node.System().Internal(hooks.Key{}).Yield(ctx)()
	for mayWait() {
		if !waits {
			return true
		}
		select {
		case <-ready:
			waits = false
		case <-done:
			done = nil // let mayWait decide, and don't wake up for it again
		case <-time.After(giveUpCheckEvery):
		}
	}
	limiter.Cancel(p.Ticket)
	return false
}
