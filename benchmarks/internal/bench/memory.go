package bench

import "runtime"

// Allocations returns the number of heap allocations that this process has made. It
// briefly stops the world.
func Allocations() uint64 {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.Mallocs
}

// HeldBytes collects garbage and returns the size of the live heap plus the goroutine
// stacks.
func HeldBytes() int64 {
	runtime.GC()
	runtime.GC() // frees objects that had a finalizer or were in a sync.Pool
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc + m.StackInuse)
}
