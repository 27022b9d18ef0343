// Package exposure decides whether other machines can reach a port. A node refuses to open such a port without protection.
package exposure

import (
	"net"
	"net/netip"
	"strings"
)

// OptOut ends every error about an unprotected port.
const OptOut = "or, if you trust everyone who can reach the port, set -insecure (MEMBER_INSECURE=true, or remote.WithInsecure() in Go)"

// IsLoopback reports whether only this machine can connect to a host:port. It looks up no names, so the only one that counts is localhost.
func IsLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return IsLoopbackHost(host)
}

// IsLoopbackHost is like [IsLoopback], for a host without a port.
func IsLoopbackHost(host string) bool {
	ip, _ := netip.ParseAddr(host)
	return ip.IsLoopback() || strings.EqualFold(host, "localhost")
}

// IsExposed reports whether other machines can connect to l. They can't if it belongs to a simulated network, whose addresses have
// their own type.
func IsExposed(l net.Listener) bool {
	tcp, ok := l.Addr().(*net.TCPAddr)
	return ok && !tcp.IP.IsLoopback()
}
