package membership

import (
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/parentlink"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// handleExit implements listener.
func (m *Membership) handleExit(secret string) int {
	view := m.current.Load().view
	if view == nil {
		return 0
	}
	digest := parentlink.Digest(secret)
	var ended []string
	for i := range view.Members {
		if view.Members[i].Parent == digest {
			ended = append(ended, view.Members[i].ID)
		}
	}
	if len(ended) > 0 {
		m.step(sealedview.Exited{Members: ended})
	}
	return len(ended)
}

// Child is a Host for a process that has a parent process. It keeps the parent informed
// of the monitors' addresses, which the parent notifies if this process exits.
type Child struct {
	Host

	Parent *parentlink.Link
	Name   string // identifies the node; unique to each process
}

// Installed implements Host.
func (c Child) Installed(self string, view *sealedview.View) {
	var others []string
	for _, id := range view.Monitors() {
		if m, _ := view.Member(id); id != self {
			others = append(others, m.Address)
		}
	}
	c.Parent.Tell(c.Name, others)
	c.Host.Installed(self, view)
}

// Evicted implements Host.
func (c Child) Evicted(self string, view *sealedview.View) {
	c.Parent.Tell(c.Name, nil)
	c.Host.Evicted(self, view)
}
