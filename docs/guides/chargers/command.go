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
)

const ackTimeout = 3 * time.Second

var errNoAck = status.Error(codes.FailedPrecondition, "the device has not acknowledged the command")

// A command is a message to the device that waits for its acknowledgment.
type command struct {
	message *chargerpb.Command
	expires time.Time
	acked   chan struct{}
}

func (c *charger) SetLimit(ctx grain.Context, r *chargerpb.Limit) (*emptypb.Empty, error) {
	return grain.Await(ctx, c.send(r.GetAmps()).wait, func(acked bool, err error) (*emptypb.Empty, error) {
		if err == nil && !acked {
			err = errNoAck
		}
		return nil, err
	})
}

// send sends a command, now or when a socket attaches. It replaces one that is still pending, whose caller gets no acknowledgment.
func (c *charger) send(amps int32) *command {
	c.pending = &command{
		message: &chargerpb.Command{Id: rand.Text(), Amps: amps},
		expires: time.Now().Add(ackTimeout),
		acked:   make(chan struct{}),
	}
	c.sendPending()
	return c.pending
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
