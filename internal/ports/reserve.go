package ports

import (
	"context"
	"fmt"
	"net"
	"testing"
)

// Ports are reserved in blocks. Listening on a block's first port locks the block.
const blockSize = 8

// Hold returns n ports that are unused for both TCP and UDP. n must be at most 7. No other
// call, in any process, returns them until release is called, so successive processes can reuse them.
func Hold(ctx context.Context, n int) (ports []int, release func(), err error) {
	if n >= blockSize {
		return nil, nil, fmt.Errorf("ports: requested %d ports, but the limit is %d", n, blockSize-1)
	}
	for block := firstReserved; block < firstFree; block += blockSize {
		lock, err := new(net.ListenConfig).Listen(ctx, "tcp", address(block))
		if err != nil {
			continue
		}
		ports = nil
		// Other programs do not respect the lock.
		for port := block + 1; port <= block+n && unused(ctx, port); port++ {
			ports = append(ports, port)
		}
		if len(ports) == n {
			return ports, func() { _ = lock.Close() }, nil
		}
		_ = lock.Close()
	}
	return nil, nil, fmt.Errorf("ports: no free block between %d and %d", firstReserved, firstFree)
}

// Reserve is like [Hold], and releases the ports when the test ends.
func Reserve(t testing.TB, n int) []int {
	t.Helper()
	ports, release, err := Hold(t.Context(), n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return ports
}
