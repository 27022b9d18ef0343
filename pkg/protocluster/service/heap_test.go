package service

import (
	"bytes"
	"context"
	"errors"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// defaultCollector gives the collector its default settings until the test ends.
func defaultCollector(t *testing.T) {
	t.Helper()
	t.Setenv("GOGC", "")
	t.Setenv("GOMEMLIMIT", "")
	percent, limit := debug.SetGCPercent(100), debug.SetMemoryLimit(math.MaxInt64)
	t.Cleanup(func() {
		debug.SetGCPercent(percent)
		debug.SetMemoryLimit(limit)
	})
}

func liveHeap() int64 {
	runtime.GC()
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return int64(live[0].Value.Uint64())
}

func TestHeapFloor_RespectsTheMemoryLimit(t *testing.T) {
	for limit, want := range map[uint64]uint64{64 << 20: 4 << 20, 256 << 20: 16 << 20, 512 << 20: 32 << 20, 64 << 30: 32 << 20} {
		assert.Equal(t, want, heapFloor(memlimit.Limit(limit)), "a limit of %d MiB", limit>>20)
	}
	assert.Zero(t, heapFloor(func() (uint64, error) { return 1 << 30, errors.New("unknown") }))
}

func TestHeapFloor_YieldsToOtherSettings(t *testing.T) {
	for name, configure := range map[string]func(t *testing.T){
		"GOGC":           func(t *testing.T) { t.Setenv("GOGC", "100") },
		"GOMEMLIMIT":     func(t *testing.T) { t.Setenv("GOMEMLIMIT", "off") },
		"SetGCPercent":   func(*testing.T) { debug.SetGCPercent(-1) },
		"SetMemoryLimit": func(*testing.T) { debug.SetMemoryLimit(1 << 40) },
	} {
		t.Run(name, func(t *testing.T) {
			defaultCollector(t)
			require.NotEmpty(t, reserveHeapFloor(&program.Program{OwnsProcess: true}))
			configure(t)
			assert.Empty(t, reserveHeapFloor(&program.Program{OwnsProcess: true}))
		})
	}
}

func TestHeapFloor_OnlyMainHasIt(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("a process cannot interrupt itself")
	}
	defaultCollector(t)
	t.Chdir(t.TempDir())
	self, err := os.FindProcess(os.Getpid())
	require.NoError(t, err)
	half := int64(len(reserveHeapFloor(&program.Program{OwnsProcess: true}))) * ballastChunk / 2
	kinds := func(state.Store) []cluster.Kind { return nil }
	args := WithArgs("-store=:memory:", "-api=", "-shutdown-delay=0s")
	before, serving := liveHeap(), make(chan int64, 1)
	measureAnd := func(stop func()) Option {
		return func(p *program.Program) {
			p.Getenv, p.Stdout = environment(nil), whenUp(func() {
				serving <- liveHeap()
				stop()
			})
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	require.NoError(t, Run(ctx, "shop", kinds, args, measureAnd(cancel)))
	assert.Less(t, <-serving-before, half)
	Main("shop", kinds, args, measureAnd(func() { assert.NoError(t, self.Signal(os.Interrupt)) }))
	assert.Greater(t, <-serving-before, half)
}

// whenUp is a log that calls itself once the member is up.
type whenUp func()

func (f whenUp) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(`"msg":"up"`)) {
		f()
	}
	return len(line), nil
}
