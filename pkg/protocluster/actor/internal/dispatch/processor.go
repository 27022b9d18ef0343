//go:build !purego

package dispatch

import _ "unsafe" // for go:linkname

// The runtime allows linking to these functions and keeps them stable; see
// https://go.dev/issue/67401. Without them, goroutines and jobs constantly migrate
// between processors and lose their caches. The fallback is in processor_purego.go.

// goyield is like runtime.Gosched, but puts the goroutine on the local run queue instead
// of the global one.
//
//go:linkname goyield runtime.goyield
func goyield()

//go:linkname procPin runtime.procPin
func procPin() int

//go:linkname procUnpin runtime.procUnpin
func procUnpin()

// processor returns the index of the current processor, which is less than GOMAXPROCS.
// The goroutine may migrate at any time, so the result is only a hint.
func processor() int {
	n := procPin()
	procUnpin()
	return n
}
