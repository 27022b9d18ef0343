package actor_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// newSystem returns a system that discards logs and shuts down when the test ends.
func newSystem(t testing.TB, opts ...actor.SystemOption) *actor.System {
	t.Helper()
	s := actor.NewSystem(append([]actor.SystemOption{actor.WithLogger(slog.New(slog.DiscardHandler))}, opts...)...)
	t.Cleanup(func() {
		if err := s.Shutdown(context.Background()); err != nil {
			t.Errorf("Shutdown = %v, want nil", err)
		}
	})
	return s
}

// bubble runs f in a synctest bubble with a new system.
func bubble(t *testing.T, f func(t *testing.T, s *actor.System), opts ...actor.SystemOption) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { f(t, newSystem(t, opts...)) })
}

// do is a message that a puppet runs as its handler.
type do func(ctx actor.Context)

// fail returns a do that panics with v.
func fail(v any) do { return func(actor.Context) { panic(v) } }

// journal records events. It is safe for concurrent use.
type journal struct {
	mu    sync.Mutex
	lines []string
}

func (j *journal) add(format string, args ...any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.lines = append(j.lines, fmt.Sprintf(format, args...))
}

// take waits until the bubble is idle and returns the events since the last call.
func (j *journal) take() []string {
	synctest.Wait()
	j.mu.Lock()
	defer j.mu.Unlock()
	lines := j.lines
	j.lines = nil
	return lines
}

// check compares the new events with want, a comma-separated list.
func (j *journal) check(t testing.TB, want string) {
	t.Helper()
	if got := strings.Join(j.take(), ", "); got != want {
		t.Errorf("journal:\ngot  %s\nwant %s", got, want)
	}
}

// puppet returns the Props of an actor that records its messages under name and runs each
// do.
func (j *journal) puppet(name string, opts ...actor.PropsOption) *actor.Props {
	return actor.PropsFromFunc(func(ctx actor.Context) { j.act(name, ctx) }, opts...)
}

func (j *journal) act(name string, ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case do:
		m(ctx)
	case *actor.Terminated:
		who := m.Who.String()
		j.add("%s: Terminated %s", name, who[strings.LastIndex(who, "/")+1:])
	case string:
		j.add("%s: %s", name, m)
	default:
		j.add("%s: %s", name, strings.TrimPrefix(fmt.Sprintf("%T", m), "*actor."))
	}
}

// spawn starts a named actor, as a child of parent if that is not nil.
func spawn(t testing.TB, s *actor.System, parent *actor.PID, name string, p *actor.Props) *actor.PID {
	t.Helper()
	if parent == nil {
		pid, err := s.SpawnNamed(p, name)
		if err != nil {
			t.Fatal(err)
		}
		return pid
	}
	pid, err := within[*actor.PID](t, s, parent, func(ctx actor.Context) any {
		pid, err := ctx.SpawnNamed(p, name)
		if err != nil {
			return err
		}
		return pid
	})
	if err != nil {
		t.Fatal(err)
	}
	return pid
}

// within runs f in a puppet's handler and returns the result.
func within[R any](t testing.TB, s *actor.System, pid *actor.PID, f func(ctx actor.Context) any) (R, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	return actor.Ask[R](ctx, s, pid, do(func(ctx actor.Context) { ctx.Respond(f(ctx)) }))
}

// deadLetters records the system's dead letters.
func (j *journal) deadLetters(s *actor.System) {
	s.Events().Subscribe(func(event any) {
		if d, ok := event.(*actor.DeadLetter); ok {
			j.add("dead %v: %v", d.Message, d.Reason)
		}
	})
}

// sends sends messages in order.
func sends[M any](s *actor.System, to *actor.PID, messages ...M) {
	for _, m := range messages {
		s.Send(to, m)
	}
}

// sorted joins lines in sorted order, for events that happen concurrently.
func sorted(lines []string) string {
	slices.Sort(lines)
	return strings.Join(lines, ", ")
}

// pass blocks the calling goroutine for d. It may be called concurrently.
func pass(d time.Duration) { <-time.After(d) }
