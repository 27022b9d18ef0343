// Package document holds the layout of a result. Package command builds a [Document] and formats it for the terminal, and package
// page renders it as HTML.
package document

import (
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
)

// A Document is a result of the inspector, laid out once for both the terminal and the browser. All of
// its strings are plain text.
type Document struct {
	Title    string
	Findings []Finding
	Sections []Section
}

// A Finding is a conclusion, which is shown above the details.
type Finding struct {
	Problem bool   `json:"problem"`
	Text    string `json:"text"`
	See     string `json:"see,omitempty"` // an identity that the problem leads to
}

// A Section has a table, a text, or both.
type Section struct {
	Title  string
	Header []string
	Rows   []Row
	Empty  string // replaces a table without rows
	Code   string // may have several lines
	Note   string
	More   *More
}

// A Row is a line of a table, with the actions that the browser offers for it.
type Row struct {
	Cells []Cell
	Call  string // the ID of a posted call, which can be dropped
	Retry string // the label of the button that retries it, if it has one
	Pause *Pause // a pause, which can be ended
	Gone  string // a kind whose messages can be dropped
}

// A Pause identifies a pause. Method is empty if the whole kind is paused.
type Pause struct{ Kind, Method string }

// A Cell is a field of a table. In the browser, it can be a link.
type Cell struct {
	Text  string
	URL   string // relative
	Alert bool
	Wide  bool // it may be a long text
}

// More leads to the next page of a section.
type More struct{ Command, URL string }

// Texts returns a plain cell for each text.
func Texts(all ...string) (cells []Cell) {
	for _, text := range all {
		cells = append(cells, Cell{Text: text})
	}
	return cells
}

// IdentityCell returns a cell that links to the inspector's page for an identity.
func IdentityCell(id string) Cell { return Cell{Text: id, URL: InspectURL(id)} }

// InspectURL returns the relative URL of the inspector's page for an identity.
func InspectURL(id string) string { return PageURL("inspect", "id", id) }

// PageURL returns the URL of a page, given pairs of parameters and values. It omits the empty values.
func PageURL(page string, pairs ...string) string {
	values := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			values.Set(pairs[i], pairs[i+1])
		}
	}
	return strings.TrimSuffix(page+"?"+values.Encode(), "?")
}

var shellSafe = regexp.MustCompile(`^[\w./@:+][\w./@:+-]*$`)

// CommandLine returns a command, given pairs of flags and values. It omits the empty values, and quotes the
// others so that the line is safe to paste into a shell.
func CommandLine(command string, pairs ...string) string {
	var line strings.Builder
	line.WriteString(command)
	for i := 0; i < len(pairs); i += 2 {
		value := pairs[i+1]
		if value == "" {
			continue
		}
		if !shellSafe.MatchString(value) {
			value = shellQuote(value)
		}
		line.WriteString(" " + strings.TrimSpace(pairs[i]+" "+value))
	}
	return line.String()
}

// shellQuote quotes s. If s has control characters, which a terminal would show escaped, it uses the form $'...'.
func shellQuote(s string) string {
	if !strings.ContainsFunc(s, isControl) {
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}
	var quoted strings.Builder
	for _, r := range s {
		switch {
		case isControl(r):
			for _, b := range []byte(string(r)) {
				fmt.Fprintf(&quoted, `\x%02x`, b)
			}
		case r == '\'', r == '\\':
			quoted.WriteString(`\` + string(r))
		default:
			quoted.WriteRune(r)
		}
	}
	return "$'" + quoted.String() + "'"
}

func isControl(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Bidi_Control) }

// Visible replaces the control characters in s, other than newline and tab, with \u escapes. Otherwise stored
// text could hide or reorder parts of a page.
func Visible(s string) string {
	var text strings.Builder
	for _, r := range s {
		if isControl(r) && r != '\n' && r != '\t' {
			fmt.Fprintf(&text, `\u%04x`, r)
		} else {
			text.WriteRune(r)
		}
	}
	return text.String()
}

var escapes = regexp.MustCompile(`\\([ntvf]|u[0-9a-f]{4})`)

// Unescape reverses the escapes with which control characters are shown.
func Unescape(s string) string {
	return escapes.ReplaceAllStringFunc(s, func(escape string) string {
		if r, _, _, err := strconv.UnquoteChar(escape, 0); err == nil && r != 0 && isControl(r) {
			return string(r)
		}
		return escape
	})
}

// String formats d for a terminal.
func (d *Document) String() string {
	var text strings.Builder
	for _, f := range d.Findings {
		if f.Problem {
			text.WriteString("! ")
		}
		text.WriteString(display.OneLine(f.Text) + "\n")
	}
	for _, s := range d.Sections {
		if text.Len() > 0 {
			text.WriteString("\n")
		}
		if s.Title == "" {
			text.WriteString(s.body())
			continue
		}
		text.WriteString(s.Title + "\n")
		for line := range strings.Lines(s.body()) {
			text.WriteString("  " + line)
		}
	}
	return text.String()
}

func (s *Section) body() string {
	var text strings.Builder
	if len(s.Rows) > 0 || s.Empty != "" {
		header := strings.ToUpper(strings.Join(s.Header, "\t"))
		text.WriteString(display.Table(display.OneLine(s.Empty), header, s.Rows, func(r Row) (line []string) {
			for _, c := range r.Cells {
				line = append(line, c.Text)
			}
			return line
		}))
	}
	for _, part := range []string{s.Code, display.OneLine(s.Note)} {
		if part != "" {
			text.WriteString(part + "\n")
		}
	}
	if s.More != nil {
		text.WriteString("For more, run the command: " + display.OneLine(s.More.Command) + "\n")
	}
	return text.String()
}
