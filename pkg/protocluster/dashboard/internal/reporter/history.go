package reporter

import (
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// MaxChanges is the number of view changes to remember.
const MaxChanges = 64

// A Change is the difference between two consecutive views.
type Change struct {
	At                    time.Time
	Epoch                 uint64
	Joined, Left, Leaving []string // addresses; one that both joined and left has a new incarnation
}

// history holds the membership changes since Attach, reconstructed from events.
type history struct {
	mu      sync.Mutex
	changes []Change // oldest first; copy-on-write
}

func (h *history) onEvent(event any) {
	c := Change{At: time.Now()}
	switch e := event.(type) {
	case *cluster.MemberJoined:
		c.Epoch, c.Joined = e.Epoch, []string{e.Member.Address}
	case *cluster.MemberLeft:
		c.Epoch, c.Left = e.Epoch, []string{e.Member.Address}
		if !e.Lost { // a graceful departure was announced in an earlier view
			h.add(Change{At: c.At, Epoch: e.Epoch - 1, Leaving: c.Left})
		}
	default:
		return
	}
	h.add(c)
}

func (h *history) add(c Change) {
	h.mu.Lock()
	defer h.mu.Unlock()
	kept := h.changes[max(0, len(h.changes)+1-MaxChanges):]
	h.changes = append(slices.Clip(kept), c)
}

func (h *history) all() []Change {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.changes
}

// Changes returns the recent membership changes, oldest first. The caller must not modify them.
func (r *Reporter) Changes() []Change { return r.history.all() }
