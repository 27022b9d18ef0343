package command

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

// location is the result of the where command.
type location struct {
	*survey.SearchResult

	Placement string `json:"placement,omitempty"` // where placement assigns the identity

	at time.Time
}

// where locates an identity and explains why it is there.
func (c *Commands) where(ctx context.Context, now *survey.Snapshot, about string) (result, error) {
	id, err := c.parseIdentity(ctx, about)
	if err != nil {
		return nil, err
	}
	found, _ := c.locate(ctx, now, id)
	return found, nil
}

// parseIdentity parses KIND/IDENTITY, where KIND may be the current name of a renamed service.
func (c *Commands) parseIdentity(ctx context.Context, about string) (cluster.Identity, error) {
	id, err := cluster.ParseIdentity(about)
	if err != nil || len(about) > display.MaxQueryBytes {
		return id, status.Errorf(codes.InvalidArgument, "invalid identity %.100q; use the form kind/identity, such as user/123", about)
	}
	id.Kind = c.resolve(ctx, id.Kind)
	return id, nil
}

func (c *Commands) locate(ctx context.Context, now *survey.Snapshot, id cluster.Identity) (*location, *survey.IdentityReport) {
	ctx, cancel := context.WithTimeout(ctx, survey.Timeout)
	defer cancel()
	seen := now.Find(ctx, id)
	file := survey.History{ID: id}
	found := survey.NewSearchResult(c.reporter, id, file.Add(seen, now), seen)
	return &location{SearchResult: found, Placement: c.describePlacement(ctx, now, id), at: now.At}, seen
}

// describePlacement describes which member placement assigns id to.
func (c *Commands) describePlacement(ctx context.Context, now *survey.Snapshot, id cluster.Identity) string {
	view := c.reporter.Node().View()
	router, end, ok := c.reporter.Placement(ctx, view)
	if !ok {
		return ""
	}
	defer end()
	owner, hosted := router.Route(id)
	switch hosts := len(view.Hosts(id.Kind)); {
	case !hosted:
		return fmt.Sprintf("no member that is up hosts kind %s", display.Shorten(id.Kind))
	case hosts == 1:
		return fmt.Sprintf("%s is the only member that hosts kind %s", now.Name(owner.Address), display.Shorten(id.Kind))
	default:
		return fmt.Sprintf("%d members host kind %s, and placement assigns this identity to %s",
			hosts, display.Shorten(id.Kind), now.Name(owner.Address))
	}
}

func (w *location) String() string {
	var text strings.Builder
	fmt.Fprintln(&text, display.OneLine(w.Answer)+".")
	if w.Placement != "" {
		fmt.Fprintf(&text, "  %s\n", w.Placement)
	}
	for i := range w.Stays {
		s := &w.Stays[i]
		fmt.Fprintf(&text, "\non %s (%s), started %s ago", s.Name, s.Address, display.Span(w.at.Sub(s.Began).Seconds()))
		if !s.Ended.IsZero() {
			fmt.Fprintf(&text, ", stopped %s ago", display.Span(w.at.Sub(s.Ended).Seconds()))
		}
		fmt.Fprintf(&text, "\n  reason    %s\n", s.Why)
		if s.Token != "" {
			fmt.Fprintf(&text, "  token     %s\n", s.Token)
		}
		if s.End != "" {
			fmt.Fprintf(&text, "  outcome   %s\n", s.End)
		}
		fmt.Fprintf(&text, "  handled   %s", display.Number(s.Handled, "message", "messages"))
		if len(s.Last) > 0 {
			last := s.Last[0]
			fmt.Fprintf(&text, ", most recently %s ago: %s (%s, %s)",
				display.Span(w.at.Sub(last.At).Seconds()), last.Type, last.Label(), display.Took(last.Took))
		}
		fmt.Fprintln(&text)
	}
	if len(w.Unasked) > 0 {
		fmt.Fprintf(&text, "\nNo response from: %s\n", strings.Join(w.Unasked, ", "))
	}
	return text.String()
}
