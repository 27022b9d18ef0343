package actor_test

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Terminated carries the PID that was watched, whichever form of the local address it
// uses.
func TestWatch_AnyLocalAddress(t *testing.T) {
	const here = "here:1"
	for _, when := range []string{"before", "after"} { // relative to Attach
		for _, address := range []string{"", "local", here} {
			t.Run(when+" "+address, func(t *testing.T) {
				bubble(t, func(t *testing.T, s *actor.System) {
					if when == "after" {
						s.Attach(here, nil)
					}
					pid := spawn(t, s, nil, "other", actor.PropsFromFunc(echo))
					s.Attach(here, nil)
					var told []string
					watched := actor.NewPID(address, "other")
					watcher := s.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
						switch m := ctx.Message().(type) {
						case do:
							m(ctx)
						case *actor.Terminated:
							told = append(told, m.Who.String())
						}
					}))
					s.Send(watcher, do(func(ctx actor.Context) { ctx.Watch(watched) }))
					synctest.Wait()
					s.Stop(pid)
					synctest.Wait()
					if want := []string{watched.String()}; !slices.Equal(told, want) {
						t.Errorf("got Terminated for %q, want %q", told, want)
					}
					pid = spawn(t, s, nil, "other", actor.PropsFromFunc(echo))
					sends(s, watcher, do(func(ctx actor.Context) { ctx.Watch(pid) }), do(func(ctx actor.Context) { ctx.Unwatch(watched) }))
					synctest.Wait()
					s.Stop(pid)
					synctest.Wait()
					if len(told) > 1 {
						t.Errorf("got Terminated for %q after Unwatch", told[1:])
					}
				})
			})
		}
	}
}
