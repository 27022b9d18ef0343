package processes

import (
	"context"
	"errors"
	"io"

	codec "github.com/protocluster/workshop/chapters/chapter3/01_codec"
	frames "github.com/protocluster/workshop/chapters/chapter3/02_frames"
	endpoint "github.com/protocluster/workshop/chapters/chapter3/03_endpoint"
	remoteask "github.com/protocluster/workshop/chapters/chapter3/04_remoteask"
	once "github.com/protocluster/workshop/chapters/chapter3/05_once"
	remotespawn "github.com/protocluster/workshop/chapters/chapter3/06_remotespawn"
	"github.com/protocluster/workshop/chapters/todo"
)

// Ready returns nil if every exercise that the system needs is implemented. Otherwise it
// returns the error from the first one that is not.
func Ready() error {
	over, cancel := context.WithCancel(context.Background()) //nolint:forbidigo // canceled immediately
	cancel()
	for _, try := range []func() error{
		func() error { return codec.New().Register("probe", codec.JSON("")) },
		func() error { return frames.Write(io.Discard, nil) },
		func() error { return endpoint.New(endpoint.Config{Queue: 1}).Post(nil) },
		func() error {
			_, err := remoteask.New(func(uint64, any) error { return errProbe }).Ask(over, "probe")
			return err
		},
		func() error {
			_, err := once.NewClient("", func(context.Context, once.Request) (any, error) { return nil, errProbe }).Do(over, "probe")
			return err
		},
		func() error {
			_, err := once.NewWindow().Handle(once.Request{Number: 1}, func(any) any { return nil })
			return err
		},
		func() error {
			_, err := remotespawn.New("", nil, nil).Spawn(remotespawn.Request{})
			return err
		},
	} {
		if err := try(); todo.Is(err) {
			return err
		}
	}
	return nil
}

// errProbe is returned by the fake send functions in Ready.
var errProbe = errors.New("processes: readiness probe")
