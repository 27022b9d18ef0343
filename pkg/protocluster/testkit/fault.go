package testkit

import "slices"

// Cut blocks traffic on the given routes, in that direction only, including data already
// in flight. Writers block once their window is full, and dials block until their context
// is done.
func (n *Network) Cut(routes ...Route) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.deliverDue()
	for _, r := range routes {
		n.cut(r)
	}
}

// Partition blocks traffic between two hosts in both directions.
func (n *Network) Partition(a, b string) {
	n.Cut(Route{From: a, To: b}, Route{From: b, To: a})
}

// Split partitions every host in left from every host in right.
func (n *Network) Split(left, right []string) {
	for _, a := range left {
		for _, b := range right {
			n.Partition(a, b)
		}
	}
}

// Isolate partitions host from every other host that exists at the time of the call.
func (n *Network) Isolate(host string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.deliverDue()
	for name := range n.machines {
		if name != host {
			n.cut(Route{host, name})
			n.cut(Route{name, host})
		}
	}
}

func (n *Network) deliverDue() {
	for _, l := range n.links {
		l.deliverDue()
	}
}

func (n *Network) cut(r Route) {
	l := n.link(r)
	l.cut = true
	l.hold()
}

// Heal restores traffic between two hosts in both directions. Blocked data is
// retransmitted immediately, subject to the link's usual delay, unless [Link.Backoff] is
// set.
func (n *Network) Heal(a, b string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.heal(Route{a, b})
	n.heal(Route{b, a})
}

// HealAll restores traffic on every route.
func (n *Network) HealAll() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for r := range n.links {
		n.heal(r)
	}
}

func (n *Network) heal(r Route) {
	if l := n.link(r); l.cut {
		l.cut = false
		l.release()
	}
}

// Reset immediately breaks every connection between two hosts at both ends, as a firewall
// might. Data that has already arrived can still be read.
func (n *Network) Reset(a, b string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.deliverDue()
	for _, r := range []Route{{a, b}, {b, a}} {
		for _, f := range slices.Clone(n.link(r).flows) {
			f.from.reset()
			f.to.reset()
		}
	}
}

// Pause simulates SIGSTOP of a host's process. Its Read, Write, Accept and Dial calls
// block, and incoming data queues until the windows are full. The machine still completes
// handshakes. Unlike those of a stopped process, its timers keep running.
func (n *Network) Pause(host string) { n.pause(host, true) }

// Resume undoes [Network.Pause].
func (n *Network) Resume(host string) { n.pause(host, false) }

func (n *Network) pause(host string, paused bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	m := n.machine(host)
	m.paused = paused
	if m.host == nil {
		return
	}
	for c := range m.host.conns {
		c.changed.Broadcast()
	}
	for l := range m.host.listeners {
		l.changed.Broadcast()
	}
}

// Kill simulates SIGKILL of a host's process. Its listeners and connections are closed,
// and its peers see a reset after the link's latency. A peer that is partitioned from the
// host sees the reset only when it writes after the partition has healed. Goroutines left
// over from the process can no longer use the network. The machine stays up, so
// [Network.Host] can start a new process on it immediately.
func (n *Network) Kill(host string) { n.strike(host, n.kill) }

// strike applies a fault to a host's machine, while no connection can be used.
func (n *Network) strike(host string, fault func(*machine)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.deliverDue()
	fault(n.machine(host))
}

func (n *Network) kill(m *machine) {
	if m.host != nil {
		m.host.end()
	}
	m.host, m.paused = nil, false
	m.kills++
}

// Crash simulates a power failure of a host's machine. Its peers' connections stall, and
// dials to it block until their context is done. No process on the machine can use the
// network until [Network.Restart].
func (n *Network) Crash(host string) { n.strike(host, n.crash) }

func (n *Network) crash(m *machine) {
	m.down = true
	m.crashes++
	n.kill(m)
	for _, l := range n.links {
		if l.to == m {
			l.hold()
		}
	}
}

// Restart boots a crashed machine. The machine has no record of its old connections, and
// resets each one when data arrives on it. The next [Host] with that name can listen and
// dial.
func (n *Network) Restart(host string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	m := n.machine(host)
	if !m.down {
		return
	}
	m.down = false
	n.kill(m)
	for _, l := range n.links {
		if l.to == m {
			l.release()
		}
	}
}
