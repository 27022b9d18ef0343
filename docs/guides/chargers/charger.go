package main

import (
	"time"

	"example.com/chargers/chargerpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

const (
	saveEvery   = time.Minute
	silentAfter = 5 * time.Minute // well above saveEvery, because a crash loses the readings since the last save
)

var errReplaced = status.Error(codes.FailedPrecondition, "the device has a newer connection")

// Device is the stored state of a charger.
type Device struct {
	Connection int64 // the number of the newest connection
	Version    int64 // of the newest limit that a finished command has sent
	Online     bool
	Meter      Meter // as of the last tick
}

// Meter is a reading and its time.
type Meter struct {
	Wh int64
	At time.Time
}

// The fields of a charger last only as long as its activation.
type charger struct {
	meter   Meter                             // the latest reading
	stream  *grain.Stream[*chargerpb.Command] // nil until a socket attaches
	version int64                             // of the newest limit that this activation has sent
	pending *command                          // the latest command, or nil
}

func (c *charger) OnStart(ctx grain.Context) error {
	c.meter = state.Of[Device](ctx).Meter
	_, err := grain.Every(ctx, saveEvery, func(ctx grain.Context) error {
		state.Of[Device](ctx).Meter = c.meter
		return nil
	})
	return err
}

func (c *charger) OnStop(ctx grain.Context, _ error) { state.Of[Device](ctx).Meter = c.meter }

func (c *charger) Connect(ctx grain.Context, _ *emptypb.Empty) (*chargerpb.Connection, error) {
	if c.stream != nil {
		c.stream.Close(errReplaced)
	}
	d := state.Of[Device](ctx)
	d.Connection++
	return &chargerpb.Connection{Number: d.Connection}, nil
}

func (c *charger) Attach(ctx grain.Context, r *chargerpb.Connection, stream *grain.Stream[*chargerpb.Command]) error {
	if r.GetNumber() != state.Of[Device](ctx).Connection {
		return errReplaced
	}
	c.stream = stream
	c.sendPending()
	return nil
}

func (c *charger) Report(ctx grain.Context, r *chargerpb.Reading) (*emptypb.Empty, error) {
	d := state.Of[Device](ctx)
	if r.GetConnection() != d.Connection {
		return nil, errReplaced
	}
	c.meter = Meter{Wh: max(c.meter.Wh, r.GetWh()), At: time.Now()}
	c.acknowledge(r.GetAck())
	if d.Online {
		return nil, nil
	}
	d.Online = true
	return nil, chargerpb.ChargerGrainSelf(ctx).ScheduleCheck(ctx, nil, time.Now().Add(silentAfter), silentAfter)
}

func (c *charger) Check(ctx grain.Context, _ *emptypb.Empty) (*emptypb.Empty, error) {
	if time.Since(c.meter.At) < silentAfter {
		return nil, nil
	}
	state.Of[Device](ctx).Online = false // a real service would also post an alert
	return nil, chargerpb.ChargerGrainSelf(ctx).UnscheduleCheck(ctx, nil)
}

func (c *charger) Status(ctx grain.Context, _ *emptypb.Empty) (*chargerpb.ChargerStatus, error) {
	return &chargerpb.ChargerStatus{Online: state.Of[Device](ctx).Online, Wh: c.meter.Wh}, nil
}
