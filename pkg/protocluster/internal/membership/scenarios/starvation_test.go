package scenarios_test

import (
	"bytes"
	"log/slog"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
)

func TestLogged_CountsGoroutinesThatWaitForCPU(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // so that the count is exact
	var stop atomic.Bool
	var busy sync.WaitGroup
	for range 50 {
		busy.Go(func() {
			for !stop.Load() {
				runtime.Gosched()
			}
		})
	}

	var out bytes.Buffer
	host := &membership.LoggingHost{Host: new(echo), Logger: slog.New(slog.NewTextHandler(&out, nil)), Strict: true}
	host.Lapsed()
	stop.Store(true)
	busy.Wait()

	assert.Regexp(t, `lease expired.* waiting_for_cpu=\d\d`, out.String())
}
