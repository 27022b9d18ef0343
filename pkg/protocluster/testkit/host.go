package testkit

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"
)

// dialTimeout limits an unanswered dial. It matches Linux's six SYN retransmissions.
const dialTimeout = 127 * time.Second

// A Host is one process's view of a [Network]. It implements remote.Network. A Host stops
// working after [Network.Kill] or [Network.Crash], and [Network.Host] then returns a new
// one. It is safe for concurrent use.
type Host struct {
	network *Network
	machine *machine

	gone      bool // this and the following fields are guarded by network.mu
	conns     map[*conn]bool
	listeners map[*listener]bool
}

// Name returns the host part of h's addresses.
func (h *Host) Name() string { return h.machine.name }

// Listen accepts connections on address, whose host must be h's name, "", "127.0.0.1",
// "localhost" or "0.0.0.0". Port 0 selects a free port. The listener's Addr contains h's
// name, so other hosts can dial it.
func (h *Host) Listen(ctx context.Context, address string) (net.Listener, error) {
	name, port, err := h.resolve(address)
	if err == nil {
		err = ctx.Err()
	}
	if err != nil {
		return nil, fault("listen", address, err)
	}
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	m := h.machine
	if port == 0 {
		port = m.pick()
	}
	switch {
	case h.gone:
		return nil, fault("listen", address, errGone)
	case name != m.name:
		return nil, fault("listen", address, os.NewSyscallError("bind", syscall.EADDRNOTAVAIL))
	case m.listeners[port] != nil:
		return nil, fault("listen", address, os.NewSyscallError("bind", syscall.EADDRINUSE))
	}
	l := &listener{host: h, addr: addr{name, port}, changed: sync.NewCond(&h.network.mu)}
	m.listeners[port] = l
	h.listeners[l] = true
	return l, nil
}

// Dial connects to address. An empty or loopback host refers to h itself. Dial takes one
// round trip. If there is no response, it blocks until ctx is done or about two minutes
// have passed.
func (h *Host) Dial(ctx context.Context, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	name, port, err := h.resolve(address)
	if err != nil {
		return nil, fault("dial", address, err)
	}
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	if h.gone {
		return nil, fault("dial", address, errGone)
	}
	c := connect(h, h.network.machine(name), port)
	defer context.AfterFunc(ctx, func() {
		h.network.mu.Lock()
		defer h.network.mu.Unlock()
		c.changed.Broadcast()
	})()
	for requested := false; ; {
		switch {
		case c.state == closed:
			return nil, fault("dial", address, errGone)
		case c.state == broken:
			return nil, fault("dial", address, os.NewSyscallError("connect", c.cause))
		case ctx.Err() != nil:
			c.out.drop()
			c.end(closed)
			return nil, fault("dial", address, ctx.Err())
		case h.machine.paused:
		case c.state == open:
			return c, nil
		case !requested:
			requested = true
			c.out.send(segment{kind: syn})
			continue // the response may have arrived already
		}
		c.changed.Wait()
	}
}

// resolve splits address, replacing a loopback name with h's name.
func (h *Host) resolve(address string) (name string, port int, err error) {
	name, digits, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, err
	}
	number, err := strconv.ParseUint(digits, 10, 16)
	if err != nil {
		return "", 0, &net.AddrError{Err: "port is not a number from 0 to 65535", Addr: address}
	}
	if canonical(name) == loopback {
		name = h.machine.name
	}
	return name, int(number), nil
}

// end closes the process's listeners and connections.
func (h *Host) end() {
	h.gone = true
	for l := range h.listeners {
		l.end()
	}
	for c := range h.conns {
		c.abort()
	}
}

var errGone = fmt.Errorf("the host was killed or has crashed; call Network.Host to get a new one: %w", net.ErrClosed)

func fault(op, address string, err error) error {
	return fmt.Errorf("testkit: %s %s: %w", op, address, err)
}
