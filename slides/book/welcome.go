package book

import "github.com/yuin/goldmark/v2/ast"

// welcome is the book's first page. It takes the address of the repository's README, which moves aside.
const welcome = "chapters/WELCOME.md"

// addResumeButton turns the first link that is a paragraph of its own into a button, which leads to
// the start of the learner's route, or to where they left off. The ending of an agenda replaces it.
func (d *document) addResumeButton() {
	for block := d.root.FirstChild(); block != nil; block = block.NextSibling() {
		button, ok := block.FirstChild().(*ast.Link)
		if !ok || block.ChildCount() > 1 {
			continue
		}
		if d.page.Ending() != nil {
			d.root.RemoveChild(block)
			return
		}
		setAttribute(button, "class", "resume")
		if e, ok := d.page.site.resume(); ok {
			button.Destination = literal(d.page.URL(e.Name))
			button.RemoveChildren()
			button.AppendChild(ast.NewText(literal("Continue with " + e.Title)))
		} else if d.page.Next != nil {
			button.Destination = literal(d.page.Next.URL)
		}
		return
	}
}
