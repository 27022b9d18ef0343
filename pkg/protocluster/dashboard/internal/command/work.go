package command

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/document"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/work"
	"github.com/protocluster/workshop/pkg/protocluster/internal/census"
	"github.com/protocluster/workshop/pkg/protocluster/internal/delivery"
)

// This file shows the census of posted and scheduled calls.

// workList is the result of the work command.
type workList struct {
	Methods []work.Row `json:"methods"`
}

func (c *Commands) listWork(ctx context.Context) (result, error) {
	if err := c.reporter.AuthorizeNames(ctx); err != nil {
		return nil, err
	}
	databases, err := c.databases()
	if err != nil {
		return nil, err
	}
	list := &workList{Methods: []work.Row{}}
	for _, db := range browsers(databases) {
		found, err := census.Take(ctx, c.reporter.Node(), db)
		if err != nil {
			return nil, storeError(err)
		}
		for i := range found {
			next := work.NewRow(&found[i])
			// A database may be open twice.
			if !slices.ContainsFunc(list.Methods, func(m work.Row) bool { return m.Name() == next.Name() }) {
				list.Methods = append(list.Methods, next)
			}
		}
	}
	return list, nil
}

// outlook says when the calls that wait for a turn will be done.
func outlook(r *work.Row) document.Cell {
	switch {
	case r.Paused:
		return document.Cell{Text: "paused", Alert: true}
	case r.Tally(delivery.Queued).Count == 0:
		return document.Cell{Text: "-"}
	case r.IsStalled():
		return document.Cell{Text: "stopped", Alert: true}
	case r.Remaining == 0:
		return document.Cell{Text: "unknown"}
	}
	return document.Cell{Text: display.Span(r.Remaining)}
}

func (l *workList) document() *document.Document {
	d := &document.Document{Title: "Background work"}
	s := document.Section{Header: []string{"Kind", "Method"}, Empty: "No posted or scheduled call is waiting."}
	for status := range delivery.Parked + 1 {
		s.Header = append(s.Header, strings.ToUpper(status.String()[:1])+status.String()[1:])
	}
	s.Header = append(s.Header, "Queue done in")
	for i := range l.Methods {
		r := &l.Methods[i]
		for _, f := range r.Findings(true) {
			f.Text = strings.TrimSuffix(f.Text, ".") + "."
			d.Findings = append(d.Findings, f)
		}
		cells := []document.Cell{{Text: r.Kind},
			{Text: cmp.Or(r.Method, "(untyped)"), URL: filterText{To: r.Kind, Method: r.Method}.page("").URL}}
		for status := range delivery.Parked + 1 {
			cells = append(cells, tallyCell(r, status))
		}
		s.Rows = append(s.Rows, document.Row{Cells: append(cells, outlook(r))})
		s.Note = "The times in parentheses are the ages of the oldest calls. " +
			"A call is behind if it must follow an earlier one from its sender, and suspect if it may have crashed a member."
	}
	if slices.ContainsFunc(l.Methods, func(r work.Row) bool { return r.Estimated }) {
		s.Note += " Counts with ~ are estimates. In such a kind, a count with + may be too low, and so may a missing one."
	}
	d.Sections = []document.Section{s}
	if groups := l.groups(); len(groups.Rows) > 0 {
		d.Sections = append(d.Sections, groups)
	}
	return d
}

func (l *workList) groups() document.Section {
	s := document.Section{Title: "Groups with the most waiting calls", Header: []string{"Kind", "Method", "Group", "Waiting"}}
	for i := range l.Methods {
		r := &l.Methods[i]
		for _, g := range r.Groups {
			s.Rows = append(s.Rows, document.Row{Cells: []document.Cell{{Text: r.Kind}, {Text: r.Method},
				{Text: cmp.Or(g.Name, "(empty)")}, {Text: r.Count(g.Waiting)}}})
		}
	}
	return s
}

func tallyCell(r *work.Row, status delivery.Status) document.Cell {
	switch t := r.Tally(status); {
	case t.Count == 0:
		return document.Cell{Text: "-"}
	case status == delivery.Delayed:
		return document.Cell{Text: r.Count(t.Count)}
	default:
		stuck := status == delivery.Failing || status == delivery.Parked || status == delivery.Running && r.IsStalled()
		count := r.Count(t.Count)
		if status == delivery.Running { // the members report all of them
			count = strings.TrimSpace(display.Number(t.Count, "", ""))
		}
		largestUnit := strings.Join(strings.Fields(display.Span(t.Oldest))[:2], " ")
		return document.Cell{Text: count + " (" + largestUnit + ")", Alert: stuck}
	}
}

func (l *workList) String() string { return l.document().String() }
