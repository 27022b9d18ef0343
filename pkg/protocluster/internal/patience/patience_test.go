package patience_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/patience"
)

// Each value is reported once and on time, and the task exits afterward.
func TestPatience(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tasks := background.NewTasks(t.Context())
		begin, told := time.Now(), []time.Duration{}
		p := patience.New(tasks, func(those []time.Duration) {
			for _, since := range those {
				took := time.Since(begin) - since
				if took < patience.Most/2 || took > patience.Most {
					t.Errorf("reported after %v, want between half of %v and all of it", took, patience.Most)
				}
			}
			told = append(told, those...)
		})
		var want []time.Duration
		for i := range 50 {
			<-time.After(7 * time.Millisecond)
			if i%20 > 15 {
				<-time.After(3 * patience.Most) // let all pending values expire
			}
			want = append(want, time.Since(begin))
			p.With(time.Since(begin))
		}
		if err := tasks.Finish(context.WithoutCancel(t.Context())); err != nil {
			t.Errorf("a task is still running: %v", err)
		}
		if !slices.Equal(told, want) {
			t.Errorf("reported %v, want %v", told, want)
		}
		p.With(0) // no-op once the tasks have finished
	})
}

func TestPatience_StopsWithItsTasks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tasks := background.NewTasks(t.Context())
		p := patience.New(tasks, func([]int) { t.Error("reported a value after Stop") })
		p.With(1)
		if err := tasks.Stop(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
