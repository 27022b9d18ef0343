//go:build purego

package dispatch

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// With the purego build tag, this package uses only documented APIs, in case a future Go
// release stops allowing links to runtime functions. It is correct but slower.

func goyield() { runtime.Gosched() }

// numbers caches one number per processor, until the garbage collector clears it.
var (
	numbers = sync.Pool{New: func() any { n := int(last.Add(1)); return &n }}
	last    atomic.Int32
)

// processor returns a number that is usually stable for one processor and differs between
// processors.
func processor() int {
	n := numbers.Get().(*int)
	defer numbers.Put(n)
	return *n & (1<<31 - 1)
}
