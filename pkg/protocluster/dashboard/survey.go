package dashboard

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// commandTimeout is how long members have to respond to an admin command. It is longer
// than pollTimeout because there is only one attempt.
const commandTimeout = 3 * time.Second

// survey polls all members once, concurrently, and returns a snapshot. Call end to close
// the snapshot's connections.
func (r *Reporter) survey(ctx context.Context) (now *snapshot, end func()) {
	node := r.node.Load()
	view := node.View()
	links, all := make([]*link, len(view.Members)), make([]pollResult, len(view.Members))
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for i, m := range view.Members {
		l := &link{address: m.Address, node: node, token: r.config.Token}
		if m.Address == node.System().Address() {
			l.self = r
		}
		links[i] = l
		wg.Go(func() {
			all[i].reply, all[i].err = l.report(ctx, &dashboardpb.ReportRequest{Level: noSample})
		})
	}
	wg.Wait()
	at := time.Now()
	now = &snapshot{At: at, Cluster: r.cluster, Epoch: view.Epoch, Self: node.System().Address(), changes: r.history.all(), links: links}
	for i, m := range view.Members {
		all[i].answered, all[i].waited = at, at
		info := newMemberInfo(m.Address, m, all[i], at)
		if !serving(all[i], at) {
			info.Idle = 1 // the duration is unknown
		}
		now.Members = append(now.Members, info)
	}
	slices.SortFunc(now.Members, func(a, b memberInfo) int { return compareNames(a.Name, b.Name) })
	return now, func() {
		for _, l := range links {
			l.close()
		}
	}
}

// noSample is a sampling level so high that the sample is almost always empty.
const noSample = 63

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
