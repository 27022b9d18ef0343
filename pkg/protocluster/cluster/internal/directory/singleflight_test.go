package directory

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

var errGone = errors.New("gone")

// runGroup runs f in a bubble with a group whose lookups take a second and are counted.
func runGroup(t *testing.T, f func(t *testing.T, join func(ctx context.Context) (*actor.PID, error), began, canceled *int, tasks *background.Tasks)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		system := actor.NewSystem()
		tasks := background.NewTasks(t.Context())
		all := newSingleflight[string](system, tasks)
		began, canceled := 0, 0
		join := func(ctx context.Context) (*actor.PID, error) {
			return all.Do(ctx, "user/1", errGone, func(ctx context.Context, id string) (*actor.PID, error) {
				began++
				select {
				case <-time.After(time.Second):
					return actor.NewPID("10.0.0.1:8090", id), nil
				case <-ctx.Done():
					canceled++
					return nil, ctx.Err()
				}
			})
		}
		f(t, join, &began, &canceled, tasks)
		if err := errors.Join(tasks.Stop(t.Context()), system.Shutdown(t.Context())); err != nil {
			t.Error(err)
		}
	})
}

func TestGroup_SharesOneLookup(t *testing.T) {
	runGroup(t, func(t *testing.T, join func(context.Context) (*actor.PID, error), began, _ *int, _ *background.Tasks) {
		answers := make(chan error, 100)
		for range 100 {
			go func() {
				pid, err := join(t.Context())
				if err == nil && pid.ID != "user/1" {
					err = errors.New("wrong PID")
				}
				answers <- err
			}()
		}
		for range 100 {
			if err := <-answers; err != nil {
				t.Error(err)
			}
		}
		if *began != 1 {
			t.Errorf("started %d lookups, want 1", *began)
		}
		if _, err := join(t.Context()); err != nil || *began != 2 {
			t.Errorf("later Do = %v with %d lookups in total, want nil and 2", err, *began)
		}
	})
}

func TestGroup_CancelsWhenAllCallersLeave(t *testing.T) {
	runGroup(t, func(t *testing.T, join func(context.Context) (*actor.PID, error), began, canceled *int, _ *background.Tasks) {
		short, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		remaining := make(chan error)
		go func() { _, err := join(t.Context()); remaining <- err }()
		if _, err := join(short); !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, actor.ErrNotDelivered) {
			t.Errorf("Do past its deadline = %v, want DeadlineExceeded and ErrNotDelivered", err)
		}
		if err := <-remaining; err != nil || *canceled != 0 {
			t.Errorf("remaining caller got %v with %d lookups canceled, want nil and 0", err, *canceled)
		}
		alone, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		_, _ = join(alone)
		synctest.Wait()
		if *began != 2 || *canceled != 1 {
			t.Errorf("started %d lookups and canceled %d, want 2 and 1", *began, *canceled)
		}
	})
}

func TestGroup_FailsAfterStop(t *testing.T) {
	runGroup(t, func(t *testing.T, join func(context.Context) (*actor.PID, error), _, _ *int, tasks *background.Tasks) {
		if err := tasks.Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, err := join(t.Context()); !errors.Is(err, errGone) {
			t.Errorf("Do after Stop = %v, want %v", err, errGone)
		}
	})
}
