package book

import (
	"fmt"
	"html"
	"html/template"
	"path"
	"slices"
	"strings"

	"github.com/alecthomas/chroma/v2"
	"github.com/alecthomas/chroma/v2/lexers"
)

const maxListing = 512 << 10 // bytes

// listing returns the named file with line numbers. The ID of a line is its number after "L".
func listing(files tree, name string) (template.HTML, error) {
	if info := files.stat(name); info != nil && info.Size() > maxListing {
		return "<p>This file is too large to show.</p>", nil
	}
	code, err := files.text(name)
	if strings.ContainsRune(code, 0) {
		return "<p>This is not a text file.</p>", nil
	}
	var out strings.Builder
	for i, line := range highlight(strings.TrimPrefix(path.Ext(name), "."), code) {
		fmt.Fprintf(&out, `<span id="L%d">%s</span>`, i+1, line)
	}
	return trusted(`<div class="code"><pre class="listing"><code>` + out.String() + "</code></pre></div>"), err
}

// highlight returns the HTML of each line of code. Unlike chroma's formatter, it marks only the tokens
// that the theme colors, which makes a page several times smaller.
func highlight(language, code string) []string {
	lexer := lexers.Get(language)
	if lexer == nil {
		lexer = lexers.Fallback
	}
	tokens, err := chroma.Tokenise(chroma.Coalesce(lexer), nil, code)
	if err != nil {
		return slices.Collect(strings.Lines(html.EscapeString(code)))
	}
	var lines []string
	for _, line := range chroma.SplitTokensIntoLines(tokens) {
		var out strings.Builder
		for _, token := range line {
			if class := tokenClass(token.Type); class != "" && token.Value != "" {
				fmt.Fprintf(&out, `<i class="%s">%s</i>`, class, html.EscapeString(token.Value))
			} else {
				out.WriteString(html.EscapeString(token.Value))
			}
		}
		lines = append(lines, out.String())
	}
	return lines
}

func tokenClass(t chroma.TokenType) string {
	switch {
	case t.InCategory(chroma.Comment):
		return "c"
	case t.InCategory(chroma.Keyword), t == chroma.GenericDeleted:
		return "k"
	case t.InCategory(chroma.Literal), t == chroma.GenericInserted:
		return "s"
	case t == chroma.NameFunction, t == chroma.NameTag:
		return "f"
	}
	return ""
}
