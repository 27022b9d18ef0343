package dashboard

import (
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// maxChanges is the number of view changes to remember.
const maxChanges = 64

// A change is the difference between two consecutive views.
type change struct {
	at                    time.Time
	epoch                 uint64
	joined, left, leaving []string // addresses; one that both joined and left has a new incarnation
}

// history holds the membership changes since Attach, reconstructed from events.
type history struct {
	mu      sync.Mutex
	changes []change // oldest first; copy-on-write
}

func (h *history) onEvent(event any) {
	c := change{at: time.Now()}
	switch e := event.(type) {
	case *cluster.MemberJoined:
		c.epoch, c.joined = e.Epoch, []string{e.Member.Address}
	case *cluster.MemberLeft:
		c.epoch, c.left = e.Epoch, []string{e.Member.Address}
		if !e.Lost { // a graceful departure was announced in an earlier view
			h.add(change{at: c.at, epoch: e.Epoch - 1, leaving: c.left})
		}
	default:
		return
	}
	h.add(c)
}

func (h *history) add(c change) {
	h.mu.Lock()
	defer h.mu.Unlock()
	kept := h.changes[max(0, len(h.changes)+1-maxChanges):]
	h.changes = append(slices.Clip(kept), c)
}

func (h *history) all() []change {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.changes
}

// changes returns the recent membership changes, oldest first. The caller must not modify them.
func (r *Reporter) changes() []change { return r.history.all() }
