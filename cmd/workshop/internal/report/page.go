package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// A page is a report that is laid out for a terminal, and can be shortened.
type page struct {
	term *terminal.Terminal
	rows []row
}

// A row is one or more lines that are shown or left out together.
type row struct {
	text    string
	rank    rank
	list    list // zero unless leaving the row out makes a gap in a list
	items   int  // how many items of the list the row stands for
	omitted bool
}

// A rank is the importance of a row. The lowest is the first to be left out.
type rank int

const (
	optional rank = iota // the status of each test, and commands that watch has no need for
	earlyItem
	spacing
	pointer // where to read on
	lateItem
	heading   // of a table, whose rows mean little without it
	essential // the test's name, what happened, got and want, the advice, and what the code printed last
)

// lateLines is the number of lines at the end of a list that outrank the others.
const lateLines = 4

// A list describes the line that marks a gap in a sequence of rows.
type list struct{ margin, noun string }

func (l list) row(text string, items int) row {
	return row{text: text, rank: earlyItem, list: l, items: items}
}

func (l list) gap(items int) string {
	if items == 1 {
		return l.margin + "… 1 earlier " + l.noun
	}
	return fmt.Sprintf("%s… %d earlier %ss", l.margin, items, l.noun)
}

// add appends r. A blank row ranks as spacing, or goes with an optional row before it.
func (p *page) add(r row) {
	if r.text == "" {
		r = row{rank: spacing}
		if n := len(p.rows); n > 0 && p.rows[n-1].rank == optional {
			r.rank = optional
		}
	}
	p.rows = append(p.rows, r)
}

// printf appends whole lines, which are essential unless they are blank.
func (p *page) printf(format string, args ...any) {
	for line := range strings.Lines(fmt.Sprintf(format, args...)) {
		p.add(row{text: strings.TrimSuffix(line, "\n"), rank: essential})
	}
}

func (p *page) print() { p.term.Printf("%s", p) }

// String returns the rows that are shown, with a line for each gap in a list.
func (p *page) String() string {
	var text strings.Builder
	missing := 0
	for i, r := range p.rows {
		if !r.omitted {
			text.WriteString(r.text + "\n")
			continue
		}
		missing += r.items
		gapContinues := i+1 < len(p.rows) && p.rows[i+1].omitted && p.rows[i+1].list == r.list
		if missing > 0 && !gapContinues {
			text.WriteString(r.list.gap(missing) + "\n")
			missing = 0
		}
	}
	return text.String()
}

// shorten does nothing if p fits in the given height, or if the terminal's size is unknown. Otherwise it leaves out
// the least important rows, from the top, and appends notice. It keeps all essential rows.
func (p *page) shorten(height int, notice string) {
	excess := func() int { return terminal.RowsOf(p.String(), p.term.Width) - height }
	if p.term.Width <= 0 || height <= 0 || excess() <= 0 {
		return
	}
	p.promoteLateItems()
	p.add(row{text: notice, rank: essential})

	p.omit(optional, func() bool { return true })          // part of the list of tests would mislead
	p.omit(earlyItem, func() bool { return excess() > 1 }) // the mark of the gap takes the place of a blank line, not of another step
	for _, r := range []rank{spacing, pointer, lateItem, heading} {
		p.omit(r, func() bool { return excess() > 0 })
	}
}

// omit leaves out the rows of the given rank, from the top, for as long as isNeeded returns true.
func (p *page) omit(r rank, isNeeded func() bool) {
	for i := range p.rows {
		if p.rows[i].rank == r && isNeeded() {
			p.rows[i].omitted = true
		}
	}
}

// promoteLateItems raises the rank of the last steps, which are the closest to the failure.
func (p *page) promoteLateItems() {
	lines := 0
	for i, r := range slices.Backward(p.rows) {
		if r.rank == earlyItem && r.list != printedList(p.term) && lines < lateLines {
			p.rows[i].rank = lateItem
			lines += 1 + strings.Count(r.text, "\n")
		}
	}
}
