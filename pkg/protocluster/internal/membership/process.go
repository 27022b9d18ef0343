package membership

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// Processes inspects the processes on this machine. A member whose process has exited can
// be removed without waiting for its lease. The methods are called concurrently.
type Processes interface {
	// Process returns a name for this process that is unique across machines and over
	// time, or "" if the system cannot provide one.
	Process() string
	// Ended reports whether the named process has provably exited. A process that is
	// paused, silent or invisible does not count as exited.
	Ended(process string) bool
}

// machineProcesses implements Processes using the operating system. A name has three
// parts: a digest of the PID's scope (one boot of a machine or container), the PID, and
// the process's start time, since PIDs are reused.
type machineProcesses struct{ pidScope, self string }

func newMachineProcesses() machineProcesses {
	p := machineProcesses{pidScope: pidScope()}
	if start := startTime(os.Getpid()); p.pidScope != "" && start != "" {
		p.self = fmt.Sprintf("%s/%d/%s", p.pidScope, os.Getpid(), start)
	}
	return p
}

func (p machineProcesses) Process() string { return p.self }

func (p machineProcesses) Ended(process string) bool {
	digits, here := strings.CutPrefix(process, p.pidScope+"/")
	digits, start, whole := strings.Cut(digits, "/")
	pid, err := strconv.Atoi(digits)
	if p.pidScope == "" || !here || !whole || err != nil || pid <= 0 || process == p.self { // this process is clearly running
		return false
	}
	// if the scope changed, this process was migrated and the PID is meaningless
	return hasExited(pid, start) && pidScope() == p.pidScope
}

// digest returns a short hash of words.
func digest(words ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(words, "\n")))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

// checkExits checks which of the members' processes have exited. It reports them to the
// state machine and adds them to the join request, if there is one.
func (m *Membership) checkExits(o order, members []*sealedview.Member) {
	var ended []string
	for _, other := range members {
		if m.config.hasExited(other) {
			ended = append(ended, other.ID)
		}
	}
	if len(ended) == 0 {
		return
	}
	m.mu.Lock()
	if o.node == m.node && m.announcer.desired != nil {
		joinRequest := *m.announcer.desired
		joinRequest.Ended = append(slices.Clip(joinRequest.Ended), ended...)
		m.announcer.set(&joinRequest)
	}
	m.mu.Unlock()
	m.answer(o, sealedview.Exited{Members: ended})
}

// sameHost reports whether two addresses have the same host. This distinguishes a live
// clone of a machine, which has the same boot ID but a different address.
func sameHost(a, b string) bool {
	hostA, _, errA := net.SplitHostPort(a)
	hostB, _, errB := net.SplitHostPort(b)
	return errA == nil && errB == nil && hostA == hostB
}
