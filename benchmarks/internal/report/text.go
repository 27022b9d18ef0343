package report

import (
	"fmt"
	"io"
	"strings"
	"unicode/utf8"
)

// Text prints tables as plain text with aligned columns.
func Text(w io.Writer, tables []Table) error {
	for _, t := range tables {
		if _, err := fmt.Fprintf(w, "\n%s\n", t.Title); err != nil {
			return err
		}
		if err := align(w, append([]Row{columns}, t.Rows...)); err != nil {
			return err
		}
	}
	return nil
}

// align prints rows in aligned columns. All rows must have the same number of cells.
func align(w io.Writer, rows []Row) error {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	for _, row := range rows {
		var line strings.Builder
		for i, cell := range row {
			line.WriteString(cell + strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell)+2))
		}
		if _, err := fmt.Fprintln(w, strings.TrimRight(line.String(), " ")); err != nil {
			return err
		}
	}
	return nil
}
