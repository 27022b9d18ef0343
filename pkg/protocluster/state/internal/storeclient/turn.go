package storeclient

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// This file makes saves queue while the store is overloaded, if they can't be rejected because no caller would retry them. The
// member's window (admission.Window) has a limited number of slots for such saves, and a turn is a save's position in line for one.

// giveUpCheckEvery is how often a call that is in line checks whether it should give up.
const giveUpCheckEvery = time.Second

// A Turn is one message's position in line for a slot in the member's window.
type Turn = admission.Turn

// A Pacing describes a save with changes that no caller waits for. Any other save has the zero value.
type Pacing struct {
	Turn        *admission.Turn // may already hold a slot
	CallerWaits bool            // a reply waits for the same save
	Stopping    bool            // it is the actor's last save, which holds up the next activation
	Bytes       int             // the memory that it holds while it is retried
}

// urgent reports whether something waits for the save. It then gets in line only after a timeout, and at the front.
func (p Pacing) urgent() bool { return p.CallerWaits || p.Stopping }

// WriteInTurn is like Write for changes that no caller waits for. It keeps trying until the store answers, or the activation of ctx
// gives up. While the store is overloaded, it first waits for a slot in the member's window. It always makes an attempt.
func (c *Client) WriteInTurn(ctx context.Context, p Pacing, f func(ctx context.Context) error) error {
	window := &c.queues.Window
	system := c.node.System().Internal(hooks.Key{})
	mayWait := func() bool { return window.Overloaded() && !system.Stopped(ctx) }

	first := withRetries()
	if window.Full() && (p.urgent() || c.awaitTurn(ctx, p, mayWait)) {
		// Many members can keep the store's queue longer than AttemptTimeout. One that made short attempts would then get no save
		// through, and take the overload for an outage.
		first = withLongAttempts()
	}
	return c.newPersistentCall(ctx, p, f).run(ctx, first)
}

// AwaitTurn waits for a slot in the member's window, before a message runs. It returns without one if ctx is done,
// or the store stops making progress.
func (c *Client) AwaitTurn(ctx context.Context, turn *admission.Turn) {
	c.awaitTurn(ctx, Pacing{Turn: turn}, func() bool { return ctx.Err() == nil && c.queues.Window.Overloaded() })
}

// awaitTurn waits until the window has room for p, while another worker runs the other actors. It returns false once mayWait does.
func (c *Client) awaitTurn(ctx context.Context, p Pacing, mayWait func() bool) bool {
	window := &c.queues.Window
	if !window.Full() {
		return mayWait()
	}

	ready := make(chan struct{})
	done := ctx.Done()
	waits := window.Join(p.Turn, p.urgent(), func() bool { close(ready); return true })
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
	window.Cancel(p.Turn)
	return false
}
