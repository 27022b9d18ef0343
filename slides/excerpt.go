package slides

import (
	"errors"
	"fmt"
	"go/parser"
	"go/token"
	"html/template"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/alecthomas/chroma/v2/formatters/html"
	"github.com/alecthomas/chroma/v2/lexers"
	"github.com/alecthomas/chroma/v2/styles"
	"golang.org/x/tools/present"
)

// These limits keep code legible from the back of a room.
const (
	maxRows      = 17 // after wrapping
	maxColumns   = 94 // longer lines wrap
	shortLines   = 8  // an excerpt up to this long has room to wrap sooner, in larger type
	shortColumns = 68
	sideColumns  = 60 // a longer excerpt up to this wide leaves room for text beside it
	indent       = "   "
)

var (
	// testedPath matches the directories whose code is run by tests. The rest of the
	// chapters directory belongs to the learner.
	testedPath = regexp.MustCompile(`^\.\./(solutions|pkg|chapters/.+/(programs|hello)|chapters/capstone/theater)/`)
	emphasis   = regexp.MustCompile(`\sHL(\w+)$`)
)

// An excerpt is code that has been prepared for display.
type excerpt struct {
	Path          string // relative to the root of the repository
	Caption       string
	Rows, Columns int
	lines         []string
	words         []string // lines that contain one of these are emphasized
}

func newExcerpt(code present.Code) excerpt {
	e := excerpt{Path: strings.TrimPrefix(strings.Fields(code.Cmd)[1], "../")}
	e.Caption = e.Path
	if m := emphasis.FindStringSubmatch(code.Cmd); m != nil {
		e.words = strings.Split(m[1], "_")
	}
	text := strings.Trim(string(code.Raw), "\n")
	margin := text[:len(text)-len(strings.TrimLeft(text, "\t"))]
	limit := maxColumns
	if strings.Count(text, "\n") < shortLines {
		limit = shortColumns
	}
	for line := range strings.Lines(text) {
		line = strings.ReplaceAll(strings.TrimPrefix(strings.TrimRight(line, "\n"), margin), "\t", indent)
		width := utf8.RuneCountInString(line)
		e.lines = append(e.lines, line)
		e.Rows += 1 + (width-1)/limit
		e.Columns = max(e.Columns, min(width, limit))
	}
	return e
}

// Narrow reports whether there is room for text beside e.
func (e excerpt) Narrow() bool { return e.Columns <= sideColumns && len(e.lines) > shortLines }

// HTML returns e with syntax highlighting.
func (e excerpt) HTML() (template.HTML, error) {
	var emphasized [][2]int
	for i, line := range e.lines {
		if slices.ContainsFunc(e.words, func(word string) bool { return strings.Contains(line, word) }) {
			emphasized = append(emphasized, [2]int{i + 1, i + 1})
		}
	}
	lexer := lexers.Match(e.Path)
	if lexer == nil {
		lexer = lexers.Fallback
	}
	tokens, err := lexer.Tokenise(nil, strings.Join(e.lines, "\n"))
	if err != nil {
		return "", fmt.Errorf("slides: highlight %s: %w", e.Path, err)
	}
	var b strings.Builder
	if err := html.New(html.WithClasses(true), html.HighlightLines(emphasized)).Format(&b, styles.Fallback, tokens); err != nil {
		return "", fmt.Errorf("slides: highlight %s: %w", e.Path, err)
	}
	return template.HTML(b.String()), nil //nolint:gosec // The formatter escapes the code.
}

// checkExcerpt returns an error unless code is tested, complete, and short enough to read.
func checkExcerpt(code present.Code) error {
	e := newExcerpt(code)
	switch path := strings.Fields(code.Cmd)[1]; {
	case strings.HasPrefix(code.Cmd, ".play"):
		return errors.New(".play is not supported; use .code")
	case !testedPath.MatchString(path):
		return fmt.Errorf("code must come from ../solutions, ../pkg or a chapter's provided code, not from %s", path)
	case strings.HasSuffix(path, ".go") && !complete(string(code.Raw)):
		return fmt.Errorf("the excerpt of %s is neither whole declarations nor whole statements", code.FileName)
	case e.Rows > maxRows:
		return fmt.Errorf("the excerpt of %s takes %d lines; the limit is %d", code.FileName, e.Rows, maxRows)
	}
	for _, word := range e.words {
		if !strings.Contains(string(code.Raw), word) {
			return fmt.Errorf("the excerpt of %s has no %q to emphasize", code.FileName, word)
		}
	}
	return nil
}

// complete reports whether text consists of complete Go declarations or, if it is indented,
// of complete statements.
func complete(text string) bool {
	if strings.HasPrefix(text, "\t") {
		text = "func _() {\n" + text + "\n}"
	}
	file, err := parser.ParseFile(token.NewFileSet(), "", "package p\n"+text, parser.SkipObjectResolution)
	return err == nil && len(file.Decls) > 0
}
