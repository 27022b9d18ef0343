//go:build (amd64 || arm64) && !purego

package dispatch

// self returns the address of the runtime's descriptor for the calling goroutine. It is
// only compared, never dereferenced.
func self() uintptr
