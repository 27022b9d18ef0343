package sim

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// checkExits makes a host check which members' processes have exited. An honest host
// reports only dead processes on its own machine. A lying host also reports remote or
// paused ones.
func (c *cluster) checkExits(p *process, members []*sealedview.Member) {
	var found []string
	for _, m := range members {
		q := c.procs.byID[m.ID]
		here := q.machine == p.machine
		if here && q.dead || c.plan.lie == ElsewhereEnded && !here || c.plan.lie == FrozenEnded && q.paused > c.now {
			found = append(found, m.ID)
		}
	}
	if len(found) > 0 {
		c.push(event{at: c.now + c.within(5*time.Millisecond), kind: find, proc: p.id, payload: found})
	}
}

// ending is a parent's report that its child has exited.
type ending struct{}

// reportExit makes p's parent report p's exit to the monitors.
func (c *cluster) reportExit(p *process) {
	if v := p.node.View(); v != nil {
		for _, id := range v.Monitors() {
			if id != p.self.ID {
				c.net.carry(p, c.procs.byID[id], ending{})
			}
		}
	}
}

// found reports exited members to a node, and adds them to its join request if it has
// one.
func (c *cluster) found(p *process, ended []string) {
	p.self.Ended = append(slices.Clip(p.self.Ended), ended...)
	c.store.updateJoiner(p)
	c.step(p, sealedview.Exited{Members: ended})
}

// removedAsExited reports whether v removed a member because its process was reported to have
// exited. A false report is caught by the other checks.
func removedAsExited(v *sealedview.View, id string) bool { return v.Why[id] == "its process exited" }
