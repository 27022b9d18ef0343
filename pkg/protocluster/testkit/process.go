package testkit

import (
	"fmt"
	"strconv"
	"strings"
)

// Process returns a name that identifies the host's current process on its machine.
// Members use it to detect that a previous member's process has exited.
func (h *Host) Process() string {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	return h.machine.run() + strconv.Itoa(h.machine.kills)
}

// Ended reports whether the named process is known to have exited on this machine. That
// is known after [Network.Kill], but not after [Network.Crash] and a restart.
func (h *Host) Ended(process string) bool {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	digits, here := strings.CutPrefix(process, h.machine.run())
	kills, err := strconv.Atoi(digits)
	return here && err == nil && kills < h.machine.kills
}

// run identifies the machine's current boot.
func (m *machine) run() string { return fmt.Sprintf("%s/%p/%d/", m.name, m, m.crashes) }
