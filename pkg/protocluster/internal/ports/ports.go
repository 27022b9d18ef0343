// Package ports reserves local ports for the processes that a test starts.
//
// Prefer port 0 for processes that can report the port they were given. For the others,
// picking a currently free port is racy, because the system may assign it to any listener
// or outgoing connection. Reserve uses ports outside the ephemeral range, and never gives
// the same port to two running tests.
//
// The package starts no goroutines.
package ports

import (
	"fmt"
	"net"
	"testing"
)

// Ephemeral ports start at 32768 on Linux and 49152 elsewhere. Ports below that are
// reserved in blocks. Listening on a block's first port locks the block.
const (
	first     = 20000
	last      = 26000 // higher ports belong to cmd/internal/ports
	blockSize = 8
)

// Reserve returns n ports on 127.0.0.1 that are free for both TCP and UDP. n must be at
// most 7. The ports stay reserved until the test ends, so successive processes can reuse
// them.
func Reserve(t testing.TB, n int) []int {
	t.Helper()
	if n >= blockSize {
		t.Fatalf("ports: requested %d ports, but the limit is %d", n, blockSize-1)
	}
	for lock := first; lock < last; lock += blockSize {
		if taken := reserve(t, lock); taken && free(t, lock+1, n) {
			ports := make([]int, n)
			for i := range ports {
				ports[i] = lock + 1 + i
			}
			return ports
		}
	}
	t.Fatalf("ports: no free block between %d and %d", first, last)
	return nil
}

// reserve locks a block until the test ends, and reports whether it succeeded.
func reserve(t testing.TB, lock int) bool {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", at(lock))
	if err != nil {
		return false
	}
	t.Cleanup(func() { _ = l.Close() })
	return true
}

// free reports whether n consecutive ports are unused. Other programs do not respect the
// block locks.
func free(t testing.TB, port, n int) bool {
	t.Helper()
	for p := port; p < port+n; p++ {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", at(p))
		if err != nil {
			return false
		}
		_ = l.Close()
		packets, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", at(p))
		if err != nil {
			return false
		}
		_ = packets.Close()
	}
	return true
}

func at(port int) string { return fmt.Sprint("127.0.0.1:", port) }
