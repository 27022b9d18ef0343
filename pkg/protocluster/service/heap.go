package service

import (
	"math"
	"os"
	"runtime/metrics"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"github.com/protocluster/workshop/internal/program"
)

const (
	// maxHeapFloor is the heap floor of a process that has plenty of memory.
	maxHeapFloor = 32 << 20
	// heapFloorShare keeps the floor to a sixteenth of a memory limit.
	heapFloorShare = 16
	// ballastChunk is the size of each allocation of the floor. The runtime clears, and so makes resident, the whole of an
	// allocation that overlaps memory that has been used before.
	ballastChunk = 256 << 10
)

// reserveHeapFloor returns ballast, which the caller must keep alive. The collector counts it as live, and so lets that much
// more garbage accumulate between cycles. A member with a small heap would otherwise collect many times a second.
//
// The ballast is never written, so only that garbage takes memory. A higher GOGC would have the same effect on a small heap,
// but would multiply one that grows suddenly, as it does in a failover.
func reserveHeapFloor(p *program.Program) [][]byte {
	if !p.OwnsProcess || collectorConfigured() {
		return nil
	}
	ballast := make([][]byte, heapFloor(memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem))/ballastChunk)
	for i := range ballast {
		ballast[i] = make([]byte, ballastChunk)
	}
	return ballast
}

// heapFloor returns the floor, in bytes, for a process with the given memory limit. If that is unknown, there is no floor.
func heapFloor(limit memlimit.Provider) uint64 {
	bytes, err := limit()
	if err != nil {
		return 0
	}
	return min(maxHeapFloor, bytes/heapFloorShare)
}

// collectorConfigured reports whether the environment or the program has set the collector's percentage or memory limit.
func collectorConfigured() bool {
	settings := []metrics.Sample{{Name: "/gc/gogc:percent"}, {Name: "/gc/gomemlimit:bytes"}}
	metrics.Read(settings)
	changed := settings[0].Value.Uint64() != 100 || settings[1].Value.Uint64() != math.MaxInt64
	return changed || os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != ""
}
