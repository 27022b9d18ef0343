package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// process is a node with its clock and host. A restart creates a new process.
type process struct {
	id      int32
	machine int
	self    sealedview.Member
	node    *sealedview.Node
	clock   clock

	dead    bool // crashed, removed or left
	leaving bool
	paused  time.Duration // paused until this time
	asleep  time.Duration // when the machine was suspended, or 0
	backlog []event       // events that arrived during the pause
	tickAt  time.Duration // when the next tick is scheduled
	until   time.Duration // lease expiry after the last step, on the local clock
	leased  bool          // whether it had a lease after the last step
	without time.Duration // when it lost its lease; 0 if it has one or never had one

	host host
}

// clock has an arbitrary offset and a rate error in parts per million.
type clock struct {
	offset time.Duration
	ppm    time.Duration
}

func (c clock) local(at time.Duration) time.Duration {
	return c.offset + at + at*c.ppm/1e6
}

// real returns the first real time at which the clock reads at least local.
func (c clock) real(local time.Duration) time.Duration {
	t := time.Duration(float64(local-c.offset) / (1 + float64(c.ppm)/1e6))
	for c.local(t) >= local {
		t--
	}
	for c.local(t) < local {
		t++
	}
	return t
}

// serves reports whether p could dispatch a message, even if it is paused. A suspended
// process cannot, because it checks its clock again when it resumes.
func (p *process) serves(at time.Duration) bool {
	return !p.dead && p.asleep == 0 && p.node.Serves(p.clock.local(at))
}

// processes is the table of all processes that a run has started.
type processes struct {
	all     []*process // indexed by id
	byID    map[string]*process
	running [maxMachines]*process // indexed by machine
}

func (ps *processes) alive() int {
	n := 0
	for _, p := range ps.running {
		if p != nil {
			n++
		}
	}
	return n
}

// idle returns a machine with no running process, or -1.
func (ps *processes) idle() int { return slices.Index(ps.running[:], nil) }

// random returns a random running process, or nil.
func (ps *processes) random(rng *rand.Rand) *process {
	var some []*process
	for _, p := range ps.running {
		if p != nil {
			some = append(some, p)
		}
	}
	if len(some) == 0 {
		return nil
	}
	return some[rng.IntN(len(some))]
}

// majorityAlive reports whether a majority of the voters is alive. The process
// without, which may be nil, counts as dead.
func (ps *processes) majorityAlive(voters []string, without *process) bool {
	alive := 0
	for _, id := range voters {
		if id == sealedview.StoreVoter {
			alive++
			continue
		}
		if q := ps.byID[id]; q != without && !q.dead {
			alive++
		}
	}
	return len(voters) == 0 || alive >= sealedview.Quorum(len(voters))
}

// serving returns the identities that some process can serve at the given time.
func (ps *processes) serving(at time.Duration) identities {
	var all identities
	for _, p := range ps.running {
		if p != nil && p.serves(at) {
			all |= p.host.active
		}
	}
	return all
}
