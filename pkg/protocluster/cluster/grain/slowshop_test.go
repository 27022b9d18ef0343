package grain_test

import (
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
)

// keepCalling calls each order ten times a second, until stop is called. No call may take more than two seconds.
func keepCalling(t *testing.T, node *cluster.Cluster) (stop func()) {
	t.Helper()
	return keepCallingWithin(t, node, 2*time.Second)
}

func keepCallingWithin(t *testing.T, node *cluster.Cluster, most time.Duration) (stop func()) {
	t.Helper()
	var callers sync.WaitGroup
	var stopped atomic.Bool
	for i := range banktest.SlowOrders {
		callers.Go(func() {
			for ticks := time.Tick(100 * time.Millisecond); !stopped.Load(); <-ticks {
				began := time.Now()
				_, err := bankpb.NewOrderGrainClient(node, strconv.Itoa(i)).Remind(t.Context(), nil)
				if took := time.Since(began); err != nil || took > most {
					t.Errorf("a call of order %d returned %v after %v, want a reply within %v", i, err, took, most)
					return
				}
			}
		})
	}
	return func() {
		stopped.Store(true)
		callers.Wait()
	}
}
