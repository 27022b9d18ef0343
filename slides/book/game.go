package book

import (
	"fmt"
	"html"
	"regexp"
	"strings"
)

// game is the Adversary game. Unlike the other interactive figures, it adapts to the page's width and theme.
const game = "slides/figures/adversary.html"

// gameFrame returns the HTML that embeds the game.
func (p *page) gameFrame() string {
	return fmt.Sprintf(`<div class="game"><iframe title="The Adversary game" sandbox="allow-scripts" scrolling="no" data-src="%s">`+
		`</iframe><script src="%s"></script></div>`, html.EscapeString(p.refer(game)), html.EscapeString(p.refer(gameScript)))
}

var repositoryLink = regexp.MustCompile(`href="` + regexp.QuoteMeta(repository) + `([^"]+)"`)

// keepLinksInBook points the named figure's links to the repository at the book's own pages.
func (s *site) keepLinksInBook(name, figure string) string {
	p := &page{Root: strings.Repeat("../", strings.Count(name, "/")), site: s}
	return repositoryLink.ReplaceAllStringFunc(figure, func(link string) string {
		return `href="` + html.EscapeString(p.URL(repositoryLink.FindStringSubmatch(link)[1])) + `"`
	})
}
