package link

import "sync"

// A bufferPool recycles the byte buffers in which frames are encoded and received. Both this package and gRPC take buffers from it and
// return them. gRPC's own pool would clear a megabyte to provide the buffer for one full batch.
//
// It has three size classes. It is safe for concurrent use, and the zero value is ready to use.
type bufferPool struct {
	small sync.Pool // buffers with a capacity of exactly smallBuffer
	large sync.Pool // exactly largeBuffer
	huge  sync.Pool // any capacity above largeBuffer
}

const (
	smallBuffer = 4 << 10
	largeBuffer = 80 << 10 // fits any frame except that of a single large message
	hugeStep    = 64 << 10 // larger capacities are multiples of this
)

// Get returns a buffer of length n with arbitrary contents. Its capacity is at least smallBuffer, because gRPC would not return a
// tiny buffer to the pool.
func (b *bufferPool) Get(n int) *[]byte {
	pool, size := b.poolFor(n)
	if buf, ok := pool.Get().(*[]byte); ok && cap(*buf) >= n {
		*buf = (*buf)[:n]
		return buf
	}
	buf := make([]byte, n, size)
	return &buf
}

// Put recycles buf if its capacity suits one of the size classes. Any other buffer is left to the garbage collector.
func (b *bufferPool) Put(buf *[]byte) {
	pool, size := b.poolFor(cap(*buf))
	if size == cap(*buf) || pool == &b.huge {
		pool.Put(buf)
	}
}

// poolFor returns the size class for n bytes, and the capacity that a new buffer in it should have.
func (b *bufferPool) poolFor(n int) (pool *sync.Pool, size int) {
	switch {
	case n <= smallBuffer:
		return &b.small, smallBuffer
	case n <= largeBuffer:
		return &b.large, largeBuffer
	}
	return &b.huge, (n + hugeStep - 1) / hugeStep * hugeStep // n, rounded up
}
