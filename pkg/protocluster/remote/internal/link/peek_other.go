//go:build !linux

package link

import "net"

// peek is unnecessary on platforms where gRPC keeps a buffer for each connection anyway.
func peek(net.Conn) (first byte, ok bool) { return 0, false }
