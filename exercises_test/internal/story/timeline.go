package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

const (
	maxColumns     = 4
	minColumnWidth = 20 // narrower columns are unreadable
)

type event struct {
	step int // counts from 1
	at   time.Duration
	who  string
	what string

	recalled bool // it happened at some time before at
}

// all returns the events in the order they were noted.
func (s *Story) all() []event {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.events)
}

// sorted returns the events ordered by time. Simultaneous events are ordered by content,
// so that goroutine scheduling does not affect the result.
func (s *Story) sorted() []event {
	events := s.all()
	slices.SortStableFunc(events, func(a, b event) int {
		return cmp.Or(cmp.Compare(s.traced(a), s.traced(b)), cmp.Compare(a.who, b.who), cmp.Compare(a.what, b.what))
	})
	return events
}

// traced returns the time of e as used in the digest.
func (s *Story) traced(e event) time.Duration {
	if s.untimed {
		return 0
	}
	return s.at(e)
}

// at returns the time of e, or 0 if the test does not run in a bubble.
func (s *Story) at(e event) time.Duration {
	if !s.timed {
		return 0
	}
	return e.at
}

// timeline formats the latest events as a table with no more than most lines, not
// counting its header. Each participant gets a column.
func (s *Story) timeline(limit int) parts { return s.latest(s.current(), limit) }

// latest formats as many of the last events as fit in limit lines.
func (s *Story) latest(events []event, limit int) parts {
	for shown := min(len(events), limit); shown > 0; shown-- { // an event may wrap onto several lines
		if table, head := s.table(events, len(events)-shown); len(table.lines())-head <= limit {
			return table
		}
	}
	return nil
}

// table formats the events after the first skip, with a part for each row. It also returns the number of rows before the first event.
func (s *Story) table(all []event, skip int) (table parts, head int) {
	events := slices.Clone(all)
	columns := participants(events)
	stamp, unit := stamp(s.at(events[len(events)-1]) > 0)
	var rows [][]string
	if len(columns) > 1 {
		rows = append(rows, append([]string{unit}, columns...))
		table = append(table, part{role: "heading"})
	}
	if skip > 0 {
		rows = append(rows, []string{"…", fmt.Sprintf("%d earlier", skip)})
		table = append(table, part{role: "earlier", value: fmt.Sprint(skip)})
	}
	head = len(rows)

	for _, e := range events[skip:] {
		row := make([]string, 1+max(len(columns), 1))
		if !e.recalled {
			row[0] = stamp(e)
		}
		row[1+max(slices.Index(columns, e.who), 0)] = e.what
		rows = append(rows, row)
		table = append(table, part{role: "step"})
	}

	for i, lines := range align(rows) {
		table[i].lines = lines
	}
	return table, head
}

// stamp returns a function that labels events by time if any time has passed, and by step
// number otherwise.
func stamp(timed bool) (of func(e event) string, unit string) {
	if timed {
		return func(e event) string { return fmt.Sprintf("%.3fs", e.at.Seconds()) }, "time"
	}
	return func(e event) string { return fmt.Sprint(e.step) }, "step"
}

// participants returns the table's columns. If there are too many, it prefixes each event
// with its participant and returns nil.
func participants(events []event) []string {
	var names []string
	for _, e := range events {
		if !slices.Contains(names, e.who) {
			names = append(names, e.who)
		}
	}
	slices.Sort(names)
	if len(names) > maxColumns || (tableWidth()-12)/max(len(names), 1) < minColumnWidth {
		for i, e := range events {
			if e.who != "" {
				events[i].what = e.who + ": " + e.what
			}
		}
		return nil
	}
	return names
}

// align pads rows into columns, wrapping cells that are too wide. It returns the lines of each row.
func align(rows [][]string) [][]string {
	var widths []int
	widest := tableWidth()
	for _, row := range rows {
		widest = min(widest, (tableWidth()-12)/max(len(row)-1, 1))
	}
	cells := make([][][]string, len(rows)) // lines of each cell, by row and column
	for r, row := range rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			lines := wrap(cell, widest)
			for _, line := range lines {
				widths[i] = max(widths[i], utf8.RuneCountInString(line))
			}
			cells[r] = append(cells[r], lines)
		}
	}
	lines := make([][]string, len(rows))
	for r, row := range cells {
		for n, more := 0, true; more; n++ {
			more = false
			var b strings.Builder
			for i, cell := range row {
				text := ""
				if n < len(cell) {
					text = cell[n]
				}
				more = more || n+1 < len(cell)
				fmt.Fprintf(&b, "%-*s  ", widths[i], text)
			}
			lines[r] = append(lines[r], strings.TrimRight(b.String(), " "))
		}
	}
	return lines
}
