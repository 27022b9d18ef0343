package command

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// ownStalls is the command with which one member lists or drops the stalls of another.
const ownStalls = "own-stalls"

// stallList is the result of the commands stalled and drop -stalled.
type stallList struct {
	Identities []stallRow `json:"identities"` // the longest stall comes first
	Total      int        `json:"total"`      // includes those beyond the limit
	Dropped    bool       `json:"dropped"`    // what they held has been dropped
	Waiting    bool       `json:"waiting"`    // that includes the messages behind a save
	Errors     []string   `json:"errors"`     // one for each member that could not be asked
}

type stallRow struct {
	Identity string  `json:"identity"`
	Member   string  `json:"member"`
	WaitsFor string  `json:"waitsFor"` // "save" or "start"
	Seconds  float64 `json:"seconds"`
	Queued   int     `json:"queued"`
	Error    string  `json:"error"`
}

func newStallList(request *dashboardpb.AskRequest) *stallList {
	return &stallList{Identities: []stallRow{}, Errors: []string{}, Dropped: request.GetApply(), Waiting: request.GetFilter().GetWaiting()}
}

// stalls asks all members concurrently to list their stalled identities, or to drop what one holds.
func (c *Commands) stalls(ctx context.Context, now *survey.Snapshot, request *dashboardpb.AskRequest, drop bool) (result, error) {
	if err := c.reporter.AuthorizeChange(ctx); err != nil { // a store's error may quote the state
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, survey.Timeout)
	defer cancel()
	own := &dashboardpb.AskRequest{Command: ownStalls, Argument: request.GetArgument(), Apply: drop, Limit: request.GetLimit(),
		Filter: request.GetFilter()}

	all := newStallList(own)
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, l := range now.Links {
		wg.Go(func() {
			list, err := c.stallsOf(ctx, l, own)
			mu.Lock()
			defer mu.Unlock()
			all.add(now.Name(l.Address), list, err)
		})
	}
	wg.Wait()
	slices.Sort(all.Errors)
	all.keepLongest(request)

	if drop && all.Total == 0 {
		return nil, status.Errorf(codes.NotFound, "%s", strings.Join(append([]string{
			fmt.Sprintf("%.100q is not stalled; list the stalled identities with the stalled command", request.GetArgument())},
			all.Errors...), "; could not ask "))
	}
	return all, nil
}

// stallsOf runs ownStalls on one member.
func (c *Commands) stallsOf(ctx context.Context, l *survey.Link, request *dashboardpb.AskRequest) (*stallList, error) {
	if l.IsLocal() {
		return c.localStalls(ctx, request), nil
	}
	reply, err := l.Ask(ctx, request)
	if err != nil {
		return nil, err
	}
	list := new(stallList)
	return list, json.Unmarshal(reply.GetJson(), list)
}

// localStalls runs ownStalls on this node.
func (c *Commands) localStalls(ctx context.Context, request *dashboardpb.AskRequest) *stallList {
	node, list := c.reporter.Node(), newStallList(request)
	var stalls []inspect.Stall
	if list.Dropped {
		kind, identity, _ := strings.Cut(request.GetArgument(), "/")
		stalls = inspect.Of(node).DropStalled(inspect.Identity{Kind: kind, Identity: identity}, list.Waiting)
	} else {
		stalls = inspect.Of(node).Stalled()
	}

	for _, s := range stalls {
		row := stallRow{Identity: display.Field(s.ID.Kind + "/" + s.ID.Identity), WaitsFor: "save", Seconds: time.Since(s.Since).Seconds(),
			Queued: s.Queued, Error: display.Field(s.Error)}
		if s.Starting {
			row.WaitsFor = "start"
		}
		list.Identities = append(list.Identities, row)
		if list.Dropped {
			node.System().Logger().InfoContext(ctx, "admin: "+list.describeDrop(row))
		}
	}
	list.Total = len(stalls)
	list.keepLongest(request)
	return list
}

// add merges the answer of a member into l.
func (l *stallList) add(member string, answer *stallList, err error) {
	if err != nil {
		l.Errors = append(l.Errors, member+": "+status.Convert(err).Message())
		return
	}
	l.Total += answer.Total
	for _, row := range answer.Identities {
		row.Member = member
		l.Identities = append(l.Identities, row)
	}
}

// keepLongest sorts the rows, and applies the limit of request.
func (l *stallList) keepLongest(request *dashboardpb.AskRequest) {
	slices.SortFunc(l.Identities, func(a, b stallRow) int {
		return cmp.Or(cmp.Compare(b.Seconds, a.Seconds), cmp.Compare(a.Identity, b.Identity))
	})
	l.Identities = l.Identities[:min(len(l.Identities), reporter.RowLimit(request.GetLimit()))]
}

func (l *stallList) describeDrop(r stallRow) string {
	queued := display.Number(r.Queued, "queued message", "queued messages")
	switch {
	case r.WaitsFor == "start":
		return fmt.Sprintf("dropped %s of %s", queued, r.Identity)
	case l.Waiting:
		return fmt.Sprintf("dropped the save and %s of %s", queued, r.Identity)
	}
	return fmt.Sprintf("dropped the save of %s, and kept %s", r.Identity, queued)
}

func (l *stallList) String() string {
	var text strings.Builder
	if l.Dropped {
		for _, r := range l.Identities {
			fmt.Fprintf(&text, "Member %s has %s.\n", r.Member, display.OneLine(l.describeDrop(r)))
		}
	} else {
		const header = "IDENTITY\tMEMBER\tWAITS FOR\tSTALLED\tQUEUED\tERROR"
		text.WriteString(display.Table("No identity is stalled.", header, l.Identities, func(r stallRow) []string {
			return []string{r.Identity, r.Member, r.WaitsFor, display.Span(r.Seconds), strconv.Itoa(r.Queued), r.Error}
		}))
	}

	if more := l.Total - len(l.Identities); more > 0 {
		fmt.Fprintf(&text, "There are %d more; raise -limit to see them.\n", more)
	}
	for _, e := range l.Errors {
		fmt.Fprintln(&text, "Could not ask", display.OneLine(e))
	}
	return text.String()
}
