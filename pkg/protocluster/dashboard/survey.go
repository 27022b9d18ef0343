package dashboard

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// commandTimeout is how long members have to respond to an admin command. It is longer
// than the timeout of the page's polls because there is only one attempt.
const commandTimeout = 3 * time.Second

// A snapshot describes the members at one moment. It is immutable.
type snapshot struct {
	At      time.Time    `json:"at"`
	Cluster string       `json:"cluster"`
	Epoch   uint64       `json:"epoch,string"` // of the local node's view
	Self    string       `json:"self"`         // the local node's address
	Client  bool         `json:"client"`
	Members []memberInfo `json:"members"`

	changes []change // oldest first
	links   []*link
}

// takeSurvey polls all members once, concurrently, and returns a snapshot. Call end to close
// the snapshot's connections.
func takeSurvey(ctx context.Context, r *Reporter) (now *snapshot, end func()) {
	node := r.attached()
	view := node.View()
	links, all := make([]*link, len(view.Members)), make([]response, len(view.Members))
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for i, m := range view.Members {
		l := newLink(node, m.Address, r, r.settings().Token)
		links[i] = l
		wg.Go(func() {
			all[i].reply, all[i].err = l.report(ctx, &dashboardpb.ReportRequest{Level: noSample})
		})
	}
	wg.Wait()
	at := time.Now()
	now = &snapshot{At: at, Cluster: r.clusterName(), Epoch: view.Epoch, Self: node.System().Address(), changes: r.changes(), links: links}
	for i, m := range view.Members {
		all[i].answered, all[i].waited = at, at
		info := newMemberInfo(m.Address, m, all[i], at)
		if !all[i].serving(at) {
			info.Idle = 1 // the duration is unknown
		}
		now.Members = append(now.Members, info)
	}
	slices.SortFunc(now.Members, func(a, b memberInfo) int { return display.CompareNames(a.Name, b.Name) })
	return now, func() {
		for _, l := range links {
			l.close()
		}
	}
}

// noSample is a sampling level so high that the sample is almost always empty.
const noSample = 63

// member returns the member at address.
func (s *snapshot) member(address string) (memberInfo, bool) {
	for _, m := range s.Members {
		if m.Address == address {
			return m, true
		}
	}
	return memberInfo{}, false
}

// name returns the display name of the member at address.
func (s *snapshot) name(address string) string {
	if m, ok := s.member(address); ok {
		return m.Name
	}
	return address
}
