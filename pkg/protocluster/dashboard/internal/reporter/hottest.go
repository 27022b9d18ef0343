package reporter

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// A HotRow describes how busy an identity is. The hot command sets Member.
type HotRow struct {
	Identity string  `json:"identity"`
	Member   string  `json:"member"`
	Rate     float64 `json:"messagesPerSecond"`
	Queued   uint64  `json:"queued"`
}

// Hotter orders by backlog and then by rate. An actor that cannot keep up matters more than
// a faster one that can.
func Hotter(a, b HotRow) int {
	return cmp.Or(cmp.Compare(b.Queued, a.Queued), cmp.Compare(b.Rate, a.Rate), cmp.Compare(a.Identity, b.Identity))
}

// Hottest counts this node's messages for a second, and then adds the mailbox lengths.
func (r *Reporter) Hottest(ctx context.Context, limit int) *dashboardpb.HottestReply {
	rates := r.journal.Rates(ctx, time.Second)
	var rows []HotRow
	if backlogs := inspect.Of(r.node.Load()).Hottest.Load(); backlogs != nil {
		for _, b := range (*backlogs)(ctx, limit) {
			id := cluster.Identity{Kind: b.Kind, Identity: b.Identity}
			rows = append(rows, HotRow{Identity: id.String(), Rate: rates[id], Queued: uint64(b.Queued)})
			delete(rates, id)
		}
	}
	for id, rate := range rates {
		rows = append(rows, HotRow{Identity: id.String(), Rate: rate})
	}
	slices.SortFunc(rows, Hotter)
	reply := new(dashboardpb.HottestReply)
	for _, row := range rows[:min(limit, len(rows))] {
		reply.Identities = append(reply.Identities,
			&dashboardpb.Heat{Identity: display.Field(row.Identity), Rate: row.Rate, Queued: row.Queued})
	}
	return reply
}
