package survey

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// Timeout is how long members have to respond to an admin command. It is longer
// than the timeout of the page's polls because there is only one attempt.
const Timeout = 3 * time.Second

// A Snapshot describes the members at one moment. It is immutable.
type Snapshot struct {
	At      time.Time `json:"at"`
	Cluster string    `json:"cluster"`
	Epoch   uint64    `json:"epoch,string"` // of the local node's view
	Self    string    `json:"self"`         // the local node's address
	Client  bool      `json:"client"`
	Members []Member  `json:"members"`

	Changes []reporter.Change `json:"-"` // oldest first
	Links   []*Link           `json:"-"`
}

// Take polls all members once, concurrently, and returns a snapshot. Call end to close
// the snapshot's connections.
func Take(ctx context.Context, r *reporter.Reporter) (now *Snapshot, end func()) {
	node := r.Node()
	view := node.View()
	links, all := make([]*Link, len(view.Members)), make([]Response, len(view.Members))
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	var wg sync.WaitGroup
	for i, m := range view.Members {
		l := NewLink(node, m.Address, r, r.Config().Token)
		links[i] = l
		wg.Go(func() {
			all[i].Reply, all[i].Err = l.report(ctx, &dashboardpb.ReportRequest{Level: noSample})
		})
	}
	wg.Wait()
	at := time.Now()
	now = &Snapshot{At: at, Cluster: r.Cluster(), Epoch: view.Epoch, Self: node.System().Address(), Changes: r.Changes(), Links: links}
	for i, m := range view.Members {
		all[i].Answered, all[i].Waited = at, at
		info := NewMember(m.Address, m, all[i], at)
		if !all[i].Serving(at) {
			info.Idle = 1 // the duration is unknown
		}
		now.Members = append(now.Members, info)
	}
	slices.SortFunc(now.Members, func(a, b Member) int { return display.CompareNames(a.Name, b.Name) })
	return now, func() {
		for _, l := range links {
			l.Close()
		}
	}
}

// noSample is a sampling level so high that the sample is almost always empty.
const noSample = 63

// Member returns the member at address.
func (s *Snapshot) Member(address string) (Member, bool) {
	for _, m := range s.Members {
		if m.Address == address {
			return m, true
		}
	}
	return Member{}, false
}

// Name returns the display name of the member at address.
func (s *Snapshot) Name(address string) string {
	if m, ok := s.Member(address); ok {
		return m.Name
	}
	return address
}
