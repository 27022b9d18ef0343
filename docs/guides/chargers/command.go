package main

import (
	"context"
	"crypto/rand"
	"time"

	"example.com/chargers/chargerpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

const ackTimeout = 3 * time.Second

var (
	errNoAck    = status.Error(codes.FailedPrecondition, "the device has not acknowledged the limit, or has been sent a newer one")
	errBadLimit = status.Error(codes.InvalidArgument, "give the limit positive amps and a positive version")
)

func isValid(l *chargerpb.Limit) bool { return l.GetAmps() > 0 && l.GetVersion() > 0 }

// A command is a message to the device that waits for its acknowledgment.
type command struct {
	message *chargerpb.Command
	expires time.Time
	acked   chan struct{}
}

func (c *charger) SetLimit(ctx grain.Context, r *chargerpb.Limit) (*emptypb.Empty, error) {
	if !isValid(r) {
		return nil, errBadLimit
	}
	return c.send(ctx, r, func(acked bool) error {
		if !acked {
			return errNoAck
		}
		return nil
	})
}

// send sends the device a limit, now or when a socket attaches, and calls done with the outcome.
func (c *charger) send(ctx grain.Context, l *chargerpb.Limit, done func(acked bool) error) (*emptypb.Empty, error) {
	if l.GetVersion() < max(c.version, state.Of[Device](ctx).Version) {
		return nil, done(false)
	}
	c.version = l.GetVersion()
	c.pending = &command{
		message: &chargerpb.Command{Id: rand.Text(), Amps: l.GetAmps()},
		expires: time.Now().Add(ackTimeout),
		acked:   make(chan struct{}),
	}
	c.sendPending()
	return grain.Await(ctx, c.pending.wait, func(acked bool, err error) (*emptypb.Empty, error) {
		if err != nil {
			return nil, err
		}
		state.Of[Device](ctx).Version = c.version
		return nil, done(acked)
	})
}

func (c *charger) sendPending() {
	if c.stream != nil && c.pending != nil && time.Now().Before(c.pending.expires) {
		_ = c.stream.Send(c.pending.message) // if the stream has ended, the next Attach sends it
	}
}

func (c *charger) acknowledge(id string) {
	if c.pending != nil && c.pending.message.GetId() == id {
		close(c.pending.acked)
		c.pending = nil
	}
}

func (c *command) wait(ctx context.Context) (acked bool, err error) {
	select {
	case <-c.acked:
		return true, nil
	case <-time.After(time.Until(c.expires)):
		return false, nil
	case <-ctx.Done():
		return false, ctx.Err()
	}
}
