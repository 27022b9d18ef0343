package book

import (
	"fmt"
	"html"
)

// game is the Adversary game. Unlike the other interactive figures, it adapts to the page's width and theme.
const game = "slides/figures/adversary.html"

// gameFrame returns the HTML that embeds the game.
func (p *page) gameFrame() string {
	return fmt.Sprintf(`<div class="game"><iframe title="The Adversary game" sandbox="allow-scripts" scrolling="no" data-src="%s">`+
		`</iframe><script src="%s"></script></div>`, html.EscapeString(p.refer(game)), html.EscapeString(p.refer(gameScript)))
}
