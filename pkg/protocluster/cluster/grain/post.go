package grain

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// A PostOption configures a posted call. Package state provides the options, such as
// state.After.
type PostOption = grains.PostOption

// Post adds a call of a unary method to the outbox of the calling actor, like state.Post.
// It is called by generated code.
//
// The call is delivered if and only if the current handler's changes are saved, and its
// reply is discarded. Post returns an error only if ctx does not belong to a handler of a
// kind with persistent state.
func Post(ctx context.Context, c Client, m Method, request any, opts ...PostOption) error {
	outbox, ok := ctx.Value(grains.StateKey{}).(grains.Outbox)
	if !ok {
		return fmt.Errorf("grain: cannot post %s to %s without an outbox; pass the context of a handler whose kind uses"+
			" state.Edition2026.Durable", m.Name, c.id)
	}
	p := grains.Post{Kind: c.id.Kind, Identity: c.id.Identity, Method: m.Name, Message: request}
	for _, opt := range opts {
		if opt != nil {
			opt(&p)
		}
	}
	outbox.Post(ctx, p)
	return nil
}

// Schedule arranges for the calling grain to receive a call of one of its internal methods at the given
// time, and then at intervals of every until it is canceled. It is called by generated code. The zero
// time means now. An interval must be at least a second, and zero means that there is only one call.
//
// The request names the schedule, so scheduling an equal one replaces it. It may set only its field 1, to a
// number or a string of up to about 700 bytes. Otherwise the handler fails, whatever it replies. The
// schedule is saved with the handler's other changes. For a single call with more data, use [Post] with
// state.After. A time in the past is due immediately, even if the replaced schedule has already run for it;
// state.Edition2026 or state.ContinueSchedules prevents that for a repeating schedule.
//
// A call that fails is retried like a state.Reminder. One that succeeds is recorded together with its
// changes, so they take effect once, unless an earlier step of the handler has saved some. A Manual kind
// must call state.Save, as for any reminder.
//
// Schedule returns an error only if c is the client of another grain, or ctx does not belong to a
// handler of a kind with persistent state.
func Schedule(ctx context.Context, c Client, m Method, request any, at time.Time, every time.Duration) error {
	calendar, err := c.calendar(ctx, m)
	if err == nil {
		calendar.Schedule(ctx, grains.Post{Method: m.Name, Message: request}, at, every)
	}
	return err
}

// Unschedule cancels the schedule that [Schedule] made for an equal request, if there is one, and returns
// the same errors. It is called by generated code.
func Unschedule(ctx context.Context, c Client, m Method, request any) error {
	calendar, err := c.calendar(ctx, m)
	if err == nil {
		calendar.Unschedule(ctx, grains.Post{Method: m.Name, Message: request})
	}
	return err
}

// calendar returns the schedules of the calling grain, which must be that of c.
func (c Client) calendar(ctx context.Context, m Method) (grains.Calendar, error) {
	calendar, ok := ctx.Value(grains.StateKey{}).(grains.Calendar)
	if !ok {
		return nil, fmt.Errorf("grain: cannot schedule %s on %s; pass the context of a handler whose kind uses"+
			" state.Edition2026.Durable", m.Name, c.id)
	}
	if self, _ := cluster.IdentityOf(ctx); self != c.id {
		return nil, fmt.Errorf("grain: %s cannot schedule %s on %s; a grain schedules only its own methods, "+
			"so post the call with state.After", self, m.Name, c.id)
	}
	return calendar, nil
}
