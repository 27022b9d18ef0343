package book

import (
	"fmt"
	"html"
	"html/template"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	goldhtml "github.com/yuin/goldmark/v2/renderer/html"
	"github.com/yuin/goldmark/v2/text"
)

//nolint:gochecknoglobals // They never change.
var (
	markdownParser = parser.New(parser.WithExtensions(extension.NewGFMParser()))
	htmlRenderer   = goldhtml.New(goldhtml.WithExtensions(extension.NewGFMHTMLRenderer()),
		goldhtml.WithNodeRenderer(kindMarkup, goldhtml.NodeRendererFunc(renderMarkup)))
)

var (
	comments    = regexp.MustCompile(`(?s)<!--.*?-->`)
	allowedTags = regexp.MustCompile(`&lt;(/?(?:details|details open|summary|b|i|em|strong|code|kbd|sub|sup|br ?/?))&gt;`)
	punctuation = regexp.MustCompile(`[^\pL\pN _-]`)
)

// A document is a parsed Markdown file, whose links are relative to the page that shows it.
type document struct {
	page    *page
	source  []byte
	root    ast.Node
	anchors map[string]int // how many headings have asked for each anchor
}

// parse reads a Markdown file in the page's directory.
func (p *page) parse(name string) (*document, error) {
	source, err := p.site.files.text(name)
	if err != nil {
		return nil, err
	}
	d := &document{page: p, source: []byte(source), anchors: map[string]int{}}
	d.root = markdownParser.Parse(d.source)
	for _, n := range descendants(d.root) {
		switch n := n.(type) {
		case *ast.Heading:
			d.anchor(n)
		case *ast.Link:
			d.link(n)
		case *ast.Image:
			d.keepAltText(n)
			d.image(n)
		}
	}
	return d, nil
}

// anchor gives a heading the ID that it has on GitHub.
func (d *document) anchor(h *ast.Heading) {
	id := strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(d.plain(h)), ""), " ", "-")
	d.anchors[id]++
	if earlier := d.anchors[id] - 1; earlier > 0 {
		id = fmt.Sprintf("%s-%d", id, earlier)
	}
	setAttribute(h, "id", id)
}

func fragment(h *ast.Heading) string {
	id, _ := h.Attribute("id")
	return "#" + id.Value(nil) // anchor has set it, so it is not in the source
}

// target returns the name of the file that a link refers to, or "" if it refers to something else.
func (d *document) target(destination string) string {
	u, err := url.Parse(destination)
	switch {
	case err != nil, u.Scheme != "", u.Host != "", u.Path == "":
		return ""
	case path.IsAbs(u.Path):
		return path.Join(".", u.Path)
	}
	return path.Join(path.Dir(d.page.Name), u.Path)
}

// link points n at its target's page. An interactive figure also appears below the link's paragraph.
func (d *document) link(n *ast.Link) {
	name := d.target(n.Destination.Value(d.source))
	if name == "" {
		return
	}
	_, anchor, _ := strings.Cut(n.Destination.Value(d.source), "#")
	n.Destination = literal(strings.TrimSuffix(d.page.URL(name)+"#"+d.page.site.anchor(name, anchor), "#"))
	if d.page.site.isInteractive(name) {
		var block ast.Node = n
		for block.Parent() != d.root {
			block = block.Parent()
		}
		if name == game {
			n.Destination = literal(d.page.refer(game)) // the game at full size
		}
		d.root.InsertAfter(block, verbatim(d.page.frame(name)))
	}
}

// keepAltText turns the HTML and the code in the description of an image into text, which is all that the renderer writes there.
func (d *document) keepAltText(image *ast.Image) {
	for _, n := range descendants(image) {
		switch n := n.(type) {
		case *ast.RawHTML:
			n.Parent().ReplaceChild(n, ast.NewText(literal(n.Value.Value(d.source))))
		case *ast.CodeSpan:
			n.Parent().ReplaceChild(n, ast.NewText(literal(n.Value.Value(d.source))))
		}
	}
}

// image points n at its file, and links it to the full-size figure for readers with small screens.
func (d *document) image(n *ast.Image) {
	name := d.target(n.Destination.Value(d.source))
	if name == "" {
		return
	}
	n.Destination = literal(d.page.refer(name))
	if path.Ext(name) == ".svg" {
		if svg, _ := d.page.site.files.text(name); strings.Contains(svg, `class="large-type"`) { // A missing figure is a broken image.
			setAttribute(n, "class", "large-type")
		}
	}
	if parent := n.Parent(); parent.Kind() != ast.KindLink {
		enlarge := ast.NewLink(n.Destination)
		parent.ReplaceChild(n, enlarge)
		enlarge.AppendChild(n)
	}
}

// takeHeadings sets the page's title and outline. It removes the title from the document.
func (d *document) takeHeadings() {
	if h, ok := d.root.FirstChild().(*ast.Heading); ok && h.Level == 1 {
		d.page.Title = d.plain(h)
		d.page.Anchor = fragment(h)[1:]
		d.root.RemoveChild(h)
	}
	for _, h := range d.sections() {
		s := section{link{d.plain(h), fragment(h)}, d.roundsIn(h)}
		d.page.Outline, d.page.Rounds = append(d.page.Outline, s), append(d.page.Rounds, s.Rounds...)
	}
}

// roundsIn returns the third-level headings of a section, from the first that names a round to the last.
func (d *document) roundsIn(section *ast.Heading) (rounds []link) {
	end := 0
	for n := section.NextSibling(); n != nil; n = n.NextSibling() {
		h, ok := n.(*ast.Heading)
		if !ok || h.Level > 3 {
			continue
		}
		if h.Level < 3 {
			break
		}
		isRound := strings.HasPrefix(d.plain(h), "Round ")
		if isRound || len(rounds) > 0 {
			rounds = append(rounds, link{d.plain(h), fragment(h)})
		}
		if isRound {
			end = len(rounds)
		}
	}
	return rounds[:end]
}

// takePager turns a last line of the form "Previous: … · Next: …" into the page's buttons.
// If it offers several ways on, it also stays in the text.
func (d *document) takePager() {
	last, ok := d.root.LastChild().(*ast.Paragraph)
	if !ok {
		return
	}
	var links, taken int
	var label strings.Builder // the text since the previous link
	for n := last.FirstChild(); n != nil; n = n.NextSibling() {
		l, ok := n.(*ast.Link)
		if !ok {
			label.WriteString(d.plain(n))
			continue
		}
		links++
		button := &link{d.plain(l), l.Destination.Value(d.source)}
		switch before := strings.TrimSpace(label.String()); {
		case before == "Previous:":
			d.page.Previous = button
			taken++
		case before == "Next:", strings.HasSuffix(before, "· Next:"):
			d.page.Next = button
			taken++
		}
		label.Reset()
	}
	if taken > 0 && taken == links {
		d.root.RemoveChild(last)
	}
}

// fold folds each section inside the one before it, so that hints unfold one at a time.
func (d *document) fold() {
	for _, h := range d.sections() {
		start := fmt.Sprintf(`<details class="hint" id="%s"><summary>Hint %s</summary>`, fragment(h)[1:], html.EscapeString(d.plain(h)))
		d.root.ReplaceChild(h, verbatim(start))
		d.root.AppendChild(verbatim("</details>"))
	}
}

// addHints inserts the named file of hints before the debrief, or else at the end.
func (d *document) addHints(name string) error {
	folded, err := d.page.parse(name)
	if err != nil {
		return err
	}
	folded.fold()
	if title, ok := folded.root.FirstChild().(*ast.Heading); ok {
		folded.root.RemoveChild(title)
	}
	body, err := folded.html()
	heading := ast.NewHeading(2, ast.HeadingKindATX)
	heading.AppendChild(ast.NewText(literal("Hints")))
	d.anchor(heading)
	sections := d.sections()
	if i := slices.IndexFunc(sections, func(h *ast.Heading) bool { return d.plain(h) == "Debrief" }); i >= 0 {
		d.root.InsertBefore(sections[i], heading)
	} else {
		d.root.AppendChild(heading)
	}
	d.root.InsertAfter(heading, verbatim(string(body)))
	return err
}

func (d *document) html() (template.HTML, error) {
	if d.page.Name == welcome {
		d.addResumeButton()
	}
	for _, n := range descendants(d.root) {
		var replacement string
		switch n := n.(type) {
		case *ast.CodeBlock:
			if n.CodeBlockKind != ast.CodeBlockKindFenced {
				continue
			}
			replacement = d.code(n)
		case *ast.RawHTML:
			replacement = sanitize(n.Value.Value(d.source))
		case *ast.HTMLBlock:
			replacement = sanitize(n.Value.Str(d.source))
		default:
			continue
		}
		n.Parent().ReplaceChild(n, verbatim(replacement))
	}
	var out strings.Builder
	err := htmlRenderer.Render(&out, d.source, d.root)
	return trusted(out.String()), err
}

func (d *document) code(n *ast.CodeBlock) string {
	language, _ := n.Language(d.source)
	lines := highlight(language, n.Value.Str(d.source))
	block := `<div class="code"><pre><code>` + strings.Join(lines, "") + "</code></pre></div>"
	if language == "mermaid" {
		return fmt.Sprintf(`<figure class="mermaid">%s<figcaption>This diagram is shown as text. <a href="%s">GitHub draws it.</a>`+
			"</figcaption></figure>", block, html.EscapeString(repository+escape(d.page.Name)))
	}
	return block
}

// sanitize drops the comments in raw HTML, and turns all but a few tags without attributes into text.
func sanitize(raw string) string {
	escaped := strings.NewReplacer("<", "&lt;", ">", "&gt;", `"`, "&quot;").Replace(comments.ReplaceAllString(raw, ""))
	return allowedTags.ReplaceAllString(escaped, "<$1>")
}

// sections returns the second-level headings.
func (d *document) sections() []*ast.Heading {
	var all []*ast.Heading
	for n := d.root.FirstChild(); n != nil; n = n.NextSibling() {
		if h, ok := n.(*ast.Heading); ok && h.Level == 2 {
			all = append(all, h)
		}
	}
	return all
}

// plain returns the text of a node without markup.
func (d *document) plain(node ast.Node) string {
	var out strings.Builder
	for _, n := range descendants(node) {
		if _, ok := n.(ast.BlockNode); ok {
			out.WriteByte(' ')
		}
		switch n := n.(type) {
		case *ast.Text:
			out.WriteString(n.Value.Value(d.source))
			if n.SoftLineBreak() || n.HardLineBreak() {
				out.WriteByte(' ')
			}
		case *ast.CodeSpan:
			out.WriteString(n.Value.Value(d.source))
		case *ast.CodeBlock:
			if n.CodeBlockKind == ast.CodeBlockKindFenced {
				out.Write(n.Value.Bytes(d.source))
			}
		}
	}
	return strings.Join(strings.Fields(out.String()), " ")
}

// descendants returns n and the nodes below it in a slice, so that the caller can change the tree.
func descendants(n ast.Node) []ast.Node {
	all := []ast.Node{n}
	for child := n.FirstChild(); child != nil; child = child.NextSibling() {
		all = append(all, descendants(child)...)
	}
	return all
}

// literal returns s as a value that needs no decoding.
func literal(s string) text.SingleLineValue {
	return text.NewSingleLineValueFromString(s, text.IdentityDecoder)
}

func setAttribute(n ast.Node, name, value string) {
	n.SetAttribute(name, text.NewMultiLineValueFromString(value, text.IdentityDecoder))
}
