package small

import (
	"context"
	"time"

	mailbox "github.com/protocluster/workshop/chapters/chapter1/03_mailbox"
	ask "github.com/protocluster/workshop/chapters/chapter1/04_ask"
	spawn "github.com/protocluster/workshop/chapters/chapter2/01_spawn"
	lifecycle "github.com/protocluster/workshop/chapters/chapter2/02_lifecycle"
	supervision "github.com/protocluster/workshop/chapters/chapter2/03_supervision"
	watch "github.com/protocluster/workshop/chapters/chapter2/04_watch"
	silence "github.com/protocluster/workshop/chapters/chapter2/05_silence"
	"github.com/protocluster/workshop/chapters/todo"
)

// Ready returns nil if every exercise that the system needs is implemented. Otherwise it
// returns the error from the first one that is not.
func Ready() error {
	nothing := noopActor{}
	for _, try := range []func() error{
		func() error {
			m := mailbox.New(1)
			if err := m.Post("probe"); err != nil {
				return err
			}
			m.Close()
			m.Run(func(any) {}) // lets any goroutine that the mailbox started exit
			return nil
		},
		func() error {
			ctx, cancel := context.WithCancel(context.Background()) //nolint:forbidigo // canceled immediately
			cancel()
			_, err := ask.Ask(ctx, func(any) error { return nil }, "probe")
			return err
		},
		func() error { _, err := spawn.New().SpawnNamed("", "probe", nothing); return err },
		func() error { return lifecycle.New(nothing).Receive("probe") },
		func() error {
			child := &supervision.Child{Name: "probe", Instance: func(any) {}}
			_, err := supervision.New(Strategy{}).Handle(child, "probe")
			return err
		},
		func() error { return watch.New(func(string, string) {}).Watch("probe", "probe") },
		func() error { return silence.New(func(int) {}).Set(time.Duration(0)) },
	} {
		if err := try(); todo.Is(err) {
			return err
		}
	}
	return nil
}

// noopActor is an actor that does nothing.
type noopActor struct{}

func (noopActor) Start(string)  {}
func (noopActor) Stop()         {}
func (noopActor) Post(any)      {}
func (noopActor) Handle(any)    {}
func (noopActor) StopChildren() {}
func (noopActor) Ended()        {}
