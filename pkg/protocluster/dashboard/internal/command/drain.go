package command

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

// drainResult is the result of the drain command.
type drainResult struct {
	Member     string        `json:"member"`
	ID         string        `json:"id"`
	Address    string        `json:"address"`
	Identities uint64        `json:"identities"` // hosted by the member
	Heirs      []destination `json:"heirs"`      // where those identities go
	DrainTime  float64       `json:"drainSeconds"`
	Trouble    string        `json:"trouble,omitempty"`
	Itself     bool          `json:"itself"` // the drained member is the one that ran the command
	Told       bool          `json:"told"`
	Left       bool          `json:"left"`
	Took       float64       `json:"tookSeconds"`
}

type destination struct {
	Member     string `json:"member"` // empty if no other member hosts the kind
	Address    string `json:"address"`
	Identities uint64 `json:"identities"`
}

// drain reports where a member's identities would move. If do is true, it also tells the
// member to leave and waits until it has.
func (c *Commands) drain(ctx context.Context, now *survey.Snapshot, name string, do bool) (result, error) {
	m, l, err := lookupMember(now, name)
	if err != nil {
		return nil, err
	}
	if do {
		if err := c.reporter.AuthorizeChange(ctx); err != nil {
			return nil, err
		}
	}
	d := &drainResult{Member: m.Name, Address: m.Address, ID: m.ID, Heirs: []destination{}, Itself: l.IsLocal()}
	d.DrainTime = c.reporter.DrainTime().Seconds() // unless the member reports its own
	d.addHeirs(ctx, l, now)
	if !do {
		return d, nil
	}
	views := c.reporter.Node()
	if err := l.Leave(ctx); err != nil {
		return nil, err
	}
	d.Told = true
	if d.Itself {
		return d, nil // this node is shutting down and must reply first
	}
	began := time.Now()
	for view := range views.Views(ctx) {
		if _, in := view.Member(m.ID); !in {
			d.Left, d.Took = true, time.Since(began).Seconds()
			return d, nil
		}
	}
	return nil, status.Errorf(codes.DeadlineExceeded, "%s is still leaving; its log shows what it is waiting for", m.Name)
}

// lookupMember returns the member with the given name, address or ID.
func lookupMember(now *survey.Snapshot, name string) (survey.Member, *survey.Link, error) {
	var matches []survey.Member
	var names []string
	for _, m := range now.Members {
		names = append(names, m.Name)
		if m.Name == name || m.Address == name || m.ID == name {
			matches = append(matches, m)
		}
	}
	switch len(matches) {
	case 0:
		return survey.Member{}, nil, status.Errorf(codes.NotFound,
			"unknown member %.100q; the members are %s", name, strings.Join(names, ", "))
	case 1:
	default:
		return survey.Member{}, nil, status.Errorf(codes.InvalidArgument,
			"%d members are named %.100q; use the address instead", len(matches), name)
	}
	for _, l := range now.Links {
		if l.Address == matches[0].Address {
			return matches[0], l, nil
		}
	}
	return survey.Member{}, nil, status.Errorf(codes.Unavailable, "no connection to %s", name)
}

// addHeirs asks a member where its identities would move if it left, and adds the
// result to d. If that fails, it sets d.Trouble.
func (d *drainResult) addHeirs(ctx context.Context, l *survey.Link, now *survey.Snapshot) {
	reply, err := l.Destinations(ctx)
	if err != nil {
		d.Trouble = err.Error()
		return
	}
	if own := time.Duration(reply.GetDrainTime()); own > 0 {
		d.DrainTime = own.Seconds()
	}
	for address, n := range reply.GetHeirs() {
		d.Identities += n
		h := destination{Address: address, Identities: n}
		if address != "" {
			h.Member = now.Name(address)
		}
		d.Heirs = append(d.Heirs, h)
	}
	slices.SortFunc(d.Heirs, func(a, b destination) int { return display.CompareNames(a.Member, b.Member) })
}

func (d *drainResult) String() string {
	var text strings.Builder
	switch {
	case d.Left:
		fmt.Fprintf(&text, "%s left after %s.", d.Member, display.Span(d.Took))
	case d.Told:
		fmt.Fprintf(&text, "%s is leaving. It ran this command, so query another member to follow its progress.", d.Member)
	default:
		fmt.Fprintf(&text, "Dry run: draining %s would move these identities.", d.Member)
	}
	fmt.Fprintln(&text)
	if d.Trouble != "" {
		fmt.Fprintf(&text, "  failed to list its identities: %s\n", d.Trouble)
		return text.String()
	}
	fmt.Fprintf(&text, "  %s\n", display.Number(d.Identities, "identity", "identities"))
	for _, h := range d.Heirs {
		if h.Member == "" {
			fmt.Fprintf(&text, "  %6d  to no member: no other member that is up hosts their kind\n", h.Identities)
			continue
		}
		fmt.Fprintf(&text, "  %6d  to %s\n", h.Identities, h.Member)
	}
	return text.String()
}
