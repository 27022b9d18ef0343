// Package ports finds free ports for programs that need a port number in advance.
package ports

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
)

// This range lies below the ephemeral ports, which start at 32768 on Linux and 49152
// elsewhere, and above the ports used by the library's tests, which start at 20000.
const first, last = 26000, 32000

// Free returns n unused ports on 127.0.0.1. They are outside the ephemeral range, so the
// system will not assign them before the caller starts listening.
func Free(ctx context.Context, n int) ([]int, error) {
	var ports []int
	for _, i := range rand.Perm(last - first) {
		if len(ports) == n {
			return ports, nil
		}
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprint("127.0.0.1:", first+i))
		if err == nil {
			_ = l.Close()
			ports = append(ports, first+i)
		}
	}
	return nil, fmt.Errorf("ports: fewer than %d free ports between %d and %d", n, first, last)
}
