package book

import (
	"io"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/renderer"
)

// A markup is a node of HTML that the book has made. Unlike the HTML in a Markdown file, it is trusted.
type markup struct {
	ast.BaseInline

	html string
}

var kindMarkup = ast.NewNodeKind("Markup") //nolint:gochecknoglobals // It never changes.

// verbatim returns a node that is rendered without escaping.
func verbatim(html string) ast.Node {
	n := &markup{html: html}
	n.Init(n)
	return n
}

func (*markup) Kind() ast.NodeKind          { return kindMarkup }
func (n *markup) Dump([]byte) *ast.NodeDump { return ast.NewNodeDump(n, nil) }

func renderMarkup(w io.Writer, _ []byte, n ast.Node, entering bool, _ renderer.Context) (ast.WalkStatus, error) {
	var err error
	if m, ok := n.(*markup); ok && entering {
		_, err = io.WriteString(w, m.html)
	}
	return ast.WalkContinue, err
}
