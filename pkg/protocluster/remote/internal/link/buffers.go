package link

import (
	"sync"

	"google.golang.org/grpc/mem"
)

const (
	smallBuffer = 4 << 10
	largeBuffer = 80 << 10 // fits any frame except that of a single large message
	hugeStep    = 64 << 10 // larger capacities are multiples of this
)

// bufferPool is a mem.BufferPool for frames. gRPC's own pools would zero a megabyte to
// provide a buffer for one full batch.
type bufferPool struct {
	small, large sync.Pool
	huge         sync.Pool // capacities above largeBuffer
}

// Get returns a buffer of length n with arbitrary contents. Its capacity is large enough
// for gRPC to return it to the pool.
func (b *bufferPool) Get(n int) *[]byte {
	pool, size := b.poolFor(n)
	if buf, ok := pool.Get().(*[]byte); ok && cap(*buf) >= n {
		*buf = (*buf)[:n]
		return buf
	}
	buf := make([]byte, n, size)
	return &buf
}

// Put releases a buffer that came from Get or is larger than largeBuffer.
func (b *bufferPool) Put(buf *[]byte) {
	if pool, size := b.poolFor(cap(*buf)); size == cap(*buf) || pool == &b.huge {
		pool.Put(buf)
	}
}

func (b *bufferPool) poolFor(n int) (pool *sync.Pool, size int) {
	switch {
	case n <= smallBuffer:
		return &b.small, smallBuffer
	case n <= largeBuffer:
		return &b.large, largeBuffer
	}
	return &b.huge, (n + hugeStep - 1) / hugeStep * hugeStep
}

var _ mem.BufferPool = (*bufferPool)(nil)
