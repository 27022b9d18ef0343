package activation

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// Each value is reported once and on time, and the task exits afterward.
func TestSlowDetector(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tasks := background.NewTasks(t.Context())
		begin, reported := time.Now(), []time.Duration{}
		p := newSlowDetector(tasks, func(expired []time.Duration) {
			for _, since := range expired {
				took := time.Since(begin) - since
				if took < MaxStartDelay/2 || took > MaxStartDelay {
					t.Errorf("reported after %v, want between half of %v and all of it", took, MaxStartDelay)
				}
			}
			reported = append(reported, expired...)
		})
		var want []time.Duration
		for i := range 50 {
			<-time.After(7 * time.Millisecond)
			if i%20 > 15 {
				<-time.After(3 * MaxStartDelay) // let all pending values expire
			}
			want = append(want, time.Since(begin))
			p.Watch(time.Since(begin))
		}
		if err := tasks.Finish(context.WithoutCancel(t.Context())); err != nil {
			t.Errorf("a task is still running: %v", err)
		}
		if !slices.Equal(reported, want) {
			t.Errorf("reported %v, want %v", reported, want)
		}
		p.Watch(0) // no-op once the tasks have finished
	})
}

func TestSlowDetector_StopsWithItsTasks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tasks := background.NewTasks(t.Context())
		p := newSlowDetector(tasks, func([]int) { t.Error("reported a value after Stop") })
		p.Watch(1)
		if err := tasks.Stop(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
