package dashboard

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/internal/census"
	"github.com/protocluster/workshop/pkg/protocluster/internal/delivery"
)

// This file shows the census of posted and scheduled calls.

// workList is the result of the work command.
type workList struct {
	Methods []workRow `json:"methods"`
}

func (c *commands) listWork(ctx context.Context) (result, error) {
	if err := c.reporter.authorizeNames(ctx); err != nil {
		return nil, err
	}
	databases, err := c.databases()
	if err != nil {
		return nil, err
	}
	list := &workList{Methods: []workRow{}}
	for _, db := range browsers(databases) {
		found, err := census.Take(ctx, c.reporter.attached(), db)
		if err != nil {
			return nil, storeError(err)
		}
		for i := range found {
			next := newWorkRow(&found[i])
			if !slices.ContainsFunc(list.Methods, func(m workRow) bool { return m.name() == next.name() }) { // a database may be open twice
				list.Methods = append(list.Methods, next)
			}
		}
	}
	return list, nil
}

// outlook says when the calls that wait for a turn will be done.
func outlook(r *workRow) cell {
	switch {
	case r.Paused:
		return cell{Text: "paused", Alert: true}
	case r.tally(delivery.Queued).Count == 0:
		return cell{Text: "-"}
	case r.isStalled():
		return cell{Text: "stopped", Alert: true}
	case r.Remaining == 0:
		return cell{Text: "unknown"}
	}
	return cell{Text: span(r.Remaining)}
}

func (l *workList) document() *document {
	d := &document{Title: "Background work"}
	s := section{Header: []string{"Kind", "Method"}, Empty: "No posted or scheduled call is waiting."}
	for status := range delivery.Parked + 1 {
		s.Header = append(s.Header, strings.ToUpper(status.String()[:1])+status.String()[1:])
	}
	s.Header = append(s.Header, "Queue done in")
	for i := range l.Methods {
		r := &l.Methods[i]
		for _, f := range r.findings(true) {
			f.Text = strings.TrimSuffix(f.Text, ".") + "."
			d.Findings = append(d.Findings, f)
		}
		cells := []cell{{Text: r.Kind}, {Text: cmp.Or(r.Method, "(untyped)"), URL: filterText{To: r.Kind, Method: r.Method}.page("").URL}}
		for status := range delivery.Parked + 1 {
			cells = append(cells, tallyCell(r, status))
		}
		s.Rows = append(s.Rows, row{Cells: append(cells, outlook(r))})
		s.Note = "The times in parentheses are the ages of the oldest calls. " +
			"A call is behind if it must follow an earlier one from its sender, and suspect if it may have crashed a member."
	}
	if slices.ContainsFunc(l.Methods, func(r workRow) bool { return r.Estimated }) {
		s.Note += " Counts with ~ are estimates. In such a kind, a count with + may be too low, and so may a missing one."
	}
	d.Sections = []section{s}
	if groups := l.groups(); len(groups.Rows) > 0 {
		d.Sections = append(d.Sections, groups)
	}
	return d
}

func (l *workList) groups() section {
	s := section{Title: "Groups with the most waiting calls", Header: []string{"Kind", "Method", "Group", "Waiting"}}
	for i := range l.Methods {
		r := &l.Methods[i]
		for _, g := range r.Groups {
			s.Rows = append(s.Rows, row{Cells: []cell{{Text: r.Kind}, {Text: r.Method}, {Text: cmp.Or(g.Name, "(empty)")}, {Text: r.count(g.Waiting)}}})
		}
	}
	return s
}

func tallyCell(r *workRow, status delivery.Status) cell {
	switch t := r.tally(status); {
	case t.Count == 0:
		return cell{Text: "-"}
	case status == delivery.Delayed:
		return cell{Text: r.count(t.Count)}
	default:
		stuck := status == delivery.Failing || status == delivery.Parked || status == delivery.Running && r.isStalled()
		count := r.count(t.Count)
		if status == delivery.Running { // the members report all of them
			count = strings.TrimSpace(number(t.Count, "", ""))
		}
		largestUnit := strings.Join(strings.Fields(span(t.Oldest))[:2], " ")
		return cell{Text: count + " (" + largestUnit + ")", Alert: stuck}
	}
}

func (l *workList) String() string { return l.document().String() }
