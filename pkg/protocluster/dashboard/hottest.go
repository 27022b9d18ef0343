package dashboard

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// hotList is the result of the hot command.
type hotList struct {
	Identities []hotRow `json:"identities"`
	Errors     []string `json:"errors"` // one for each member that could not be measured
}

type hotRow struct {
	Identity string  `json:"identity"`
	Member   string  `json:"member"`
	Rate     float64 `json:"messagesPerSecond"`
	Queued   uint64  `json:"queued"`
}

// hotter orders by backlog and then by rate. An actor that cannot keep up matters more than
// a faster one that can.
func hotter(a, b hotRow) int {
	return cmp.Or(cmp.Compare(b.Queued, a.Queued), cmp.Compare(b.Rate, a.Rate), cmp.Compare(a.Identity, b.Identity))
}

// hot measures all members concurrently and merges their busiest identities.
func (r *Reporter) hot(ctx context.Context, now *snapshot, limit int) (result, error) {
	if err := r.authorizeNames(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	list := &hotList{Identities: []hotRow{}, Errors: []string{}}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, l := range now.links {
		name := now.name(l.address)
		wg.Go(func() {
			reply, err := l.hottest(ctx, limit)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				list.Errors = append(list.Errors, name+": "+status.Convert(err).Message())
			}
			for _, h := range reply.GetIdentities() {
				list.Identities = append(list.Identities, hotRow{h.GetIdentity(), name, h.GetRate(), h.GetQueued()})
			}
		})
	}
	wg.Wait()
	slices.Sort(list.Errors)
	slices.SortFunc(list.Identities, hotter)
	list.Identities = list.Identities[:min(limit, len(list.Identities))]
	return list, nil
}

func (l *link) hottest(ctx context.Context, limit int) (*dashboardpb.HottestReply, error) {
	if l.self != nil {
		return l.self.hottest(ctx, limit), nil
	}
	client, err := l.client()
	if err != nil {
		return nil, err
	}
	return client.Hottest(l.withToken(ctx), &dashboardpb.HottestRequest{Limit: uint32(limit)})
}

// Hottest implements dashboardpb.ReporterServer.
func (s service) Hottest(ctx context.Context, request *dashboardpb.HottestRequest) (*dashboardpb.HottestReply, error) {
	if err := s.r.authenticate(ctx); err != nil {
		return nil, err
	}
	if err := s.r.authorizeNames(ctx); err != nil {
		return nil, err
	}
	return s.r.hottest(ctx, rowLimit(request.GetLimit())), nil
}

// hottest counts this node's messages for a second, and then adds the mailbox lengths.
func (r *Reporter) hottest(ctx context.Context, limit int) *dashboardpb.HottestReply {
	rates := r.journal.Rates(ctx, time.Second)
	var rows []hotRow
	if backlogs := inspect.Of(r.node.Load()).Hottest.Load(); backlogs != nil {
		for _, b := range (*backlogs)(ctx, limit) {
			id := cluster.Identity{Kind: b.Kind, Identity: b.Identity}
			rows = append(rows, hotRow{Identity: id.String(), Rate: rates[id], Queued: uint64(b.Queued)})
			delete(rates, id)
		}
	}
	for id, rate := range rates {
		rows = append(rows, hotRow{Identity: id.String(), Rate: rate})
	}
	slices.SortFunc(rows, hotter)
	reply := new(dashboardpb.HottestReply)
	for _, row := range rows[:min(limit, len(rows))] {
		reply.Identities = append(reply.Identities, &dashboardpb.Heat{Identity: field(row.Identity), Rate: row.Rate, Queued: row.Queued})
	}
	return reply
}

func (h *hotList) String() string {
	var text strings.Builder
	text.WriteString(table("No identity is busy.", "IDENTITY\tMEMBER\tMESSAGES/S\tQUEUED", h.Identities, func(r hotRow) []string {
		return []string{r.Identity, r.Member, fmt.Sprintf("%.0f", r.Rate), fmt.Sprint(r.Queued)}
	}))
	for _, e := range h.Errors {
		fmt.Fprintln(&text, "Could not measure", oneLine(e))
	}
	return text.String()
}

func (h *hotList) document() *document {
	s := section{Header: []string{"Identity", "Member", "Messages/s", "Queued"}, Empty: "No identity is busy.",
		Note: "Measured for one second. The longest mailboxes come first, and then the highest rates."}
	for _, r := range h.Identities {
		cells := texts(r.Member, fmt.Sprintf("%.0f", r.Rate), strconv.FormatUint(r.Queued, 10))
		s.Rows = append(s.Rows, row{Cells: append([]cell{identityCell(r.Identity)}, cells...)})
	}
	d := &document{Title: "Hottest identities", Sections: []section{s}}
	for _, e := range h.Errors {
		d.Findings = append(d.Findings, finding{Problem: true, Text: "Could not measure " + e})
	}
	return d
}
