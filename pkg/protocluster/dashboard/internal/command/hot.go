package command

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/document"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

// hotList is the result of the hot command.
type hotList struct {
	Identities []reporter.HotRow `json:"identities"`
	Errors     []string          `json:"errors"` // one for each member that could not be measured
}

// hot measures all members concurrently and merges their busiest identities.
func (c *Commands) hot(ctx context.Context, now *survey.Snapshot, limit int) (result, error) {
	if err := c.reporter.AuthorizeNames(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, survey.Timeout)
	defer cancel()
	list := &hotList{Identities: []reporter.HotRow{}, Errors: []string{}}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, l := range now.Links {
		name := now.Name(l.Address)
		wg.Go(func() {
			reply, err := l.Hottest(ctx, limit)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				list.Errors = append(list.Errors, name+": "+status.Convert(err).Message())
			}
			for _, h := range reply.GetIdentities() {
				list.Identities = append(list.Identities,
					reporter.HotRow{Identity: h.GetIdentity(), Member: name, Rate: h.GetRate(), Queued: h.GetQueued()})
			}
		})
	}
	wg.Wait()
	slices.Sort(list.Errors)
	slices.SortFunc(list.Identities, reporter.Hotter)
	list.Identities = list.Identities[:min(limit, len(list.Identities))]
	return list, nil
}

func (h *hotList) String() string {
	var text strings.Builder
	const header = "IDENTITY\tMEMBER\tMESSAGES/S\tQUEUED"
	text.WriteString(display.Table("No identity is busy.", header, h.Identities, func(r reporter.HotRow) []string {
		return []string{r.Identity, r.Member, fmt.Sprintf("%.0f", r.Rate), fmt.Sprint(r.Queued)}
	}))
	for _, e := range h.Errors {
		fmt.Fprintln(&text, "Could not measure", display.OneLine(e))
	}
	return text.String()
}

func (h *hotList) document() *document.Document {
	s := document.Section{Header: []string{"Identity", "Member", "Messages/s", "Queued"}, Empty: "No identity is busy.",
		Note: "Measured for one second. The longest mailboxes come first, and then the highest rates."}
	for _, r := range h.Identities {
		cells := document.Texts(r.Member, fmt.Sprintf("%.0f", r.Rate), strconv.FormatUint(r.Queued, 10))
		s.Rows = append(s.Rows, document.Row{Cells: append([]document.Cell{document.IdentityCell(r.Identity)}, cells...)})
	}
	d := &document.Document{Title: "Hottest identities", Sections: []document.Section{s}}
	for _, e := range h.Errors {
		d.Findings = append(d.Findings, document.Finding{Problem: true, Text: "Could not measure " + e})
	}
	return d
}
