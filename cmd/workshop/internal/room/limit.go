package room

import (
	"net"
	"net/netip"
	"sync"
	"time"
)

const (
	maxCallers         = 4096 // machines tracked by the rate limiter
	maxConnsPerMachine = 100  // connections per remote machine
	maxConns           = 1000 // connections from all remote machines

	// Each machine may send perSecond records, in bursts of up to burst. A wrong join
	// code costs as much as many records, so trying every code takes hours.
	perSecond = 10
	burst     = 400
	wrong     = 20
)

// callers is a per-machine token bucket rate limiter. Its zero value is ready to use.
type callers struct {
	mu   sync.Mutex
	left map[netip.Addr]budget // guarded by mu
}

type budget struct {
	records float64
	at      time.Time
}

// spend takes tokens from a machine's bucket and reports whether it had enough. A
// negative count refunds tokens.
func (c *callers) spend(from netip.Addr, records int, now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.left) >= maxCallers || c.left == nil {
		c.left = map[netip.Addr]budget{}
	}
	b, known := c.left[from]
	if !known {
		b.records = burst
	} else {
		b.records = min(burst, b.records+perSecond*max(0, now.Sub(b.at).Seconds()))
	}
	enough := b.records >= float64(records)
	if enough {
		b.records -= float64(records)
	}
	b.at = now
	c.left[from] = b
	return enough
}

// ipOf returns the IP address of a host:port string.
func ipOf(address string) netip.Addr {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return netip.Addr{}
	}
	return at.Addr().Unmap().WithZone("")
}

// machine returns the rate-limiting key for an address. IPv6 addresses are grouped by
// /64, because one host can use any number of them.
func machine(address string) netip.Addr {
	ip := ipOf(address)
	if ip.Is6() && !ip.IsLoopback() {
		return netip.PrefixFrom(ip, 64).Masked().Addr()
	}
	return ip
}

// limit wraps l to drop excess connections from remote machines, so that the instructor's
// page can always connect.
func limit(l net.Listener) net.Listener { return &limited{Listener: l, open: map[netip.Addr]int{}} }

type limited struct {
	net.Listener

	mu   sync.Mutex
	open map[netip.Addr]int // guarded by mu
	all  int                // guarded by mu
}

func (l *limited) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		from := machine(conn.RemoteAddr().String())
		if from.IsLoopback() {
			return conn, nil
		}
		if l.enter(from) {
			return &counted{Conn: conn, leave: sync.OnceFunc(func() { l.leave(from) })}, nil
		}
		_ = conn.Close()
	}
}

func (l *limited) enter(from netip.Addr) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.all >= maxConns || l.open[from] >= maxConnsPerMachine {
		return false
	}
	l.all++
	l.open[from]++
	return true
}

func (l *limited) leave(from netip.Addr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all--
	if l.open[from]--; l.open[from] == 0 {
		delete(l.open, from)
	}
}

type counted struct {
	net.Conn

	leave func()
}

func (c *counted) Close() error {
	c.leave()
	return c.Conn.Close()
}
