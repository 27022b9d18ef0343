package ports

import (
	"net"
	"testing"
)

// Ports are reserved in blocks. Listening on a block's first port locks the block.
const blockSize = 8

// Reserve returns n ports that are unused for both TCP and UDP. n must be at most 7. The
// ports stay reserved until the test ends, so successive processes can reuse them.
func Reserve(t testing.TB, n int) []int {
	t.Helper()
	if n >= blockSize {
		t.Fatalf("ports: requested %d ports, but the limit is %d", n, blockSize-1)
	}
	for block := firstReserved; block < firstFree; block += blockSize {
		lock, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address(block))
		if err != nil {
			continue
		}
		t.Cleanup(func() { _ = lock.Close() })
		var ports []int
		// Other programs do not respect the lock.
		for port := block + 1; port <= block+n && unused(t.Context(), port); port++ {
			ports = append(ports, port)
		}
		if len(ports) == n {
			return ports
		}
	}
	t.Fatalf("ports: no free block between %d and %d", firstReserved, firstFree)
	return nil
}
