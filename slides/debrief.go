package slides

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer/html"

	"github.com/protocluster/workshop/internal/markdown"
)

// listItem matches an item of a Markdown list, with its continuation lines.
var listItem = regexp.MustCompile(`(?m)^- .*\n(  .*\n)*`)

// readIncluded reads a file that a deck includes. A lesson's file name followed by #debrief stands for
// the cards of that lesson's debrief, so that the class and a learner at home read the same text.
func readIncluded(name string) ([]byte, error) {
	file, isDebrief := strings.CutSuffix(name, "#debrief")
	text, err := os.ReadFile(file)
	if err != nil || !isDebrief {
		return text, err
	}
	debrief := markdown.SectionText(strings.ReplaceAll(string(text), "\r\n", "\n"), "Debrief") + "\n"
	list := strings.Join(listItem.FindAllString(debrief, -1), "")
	if list == "" {
		return nil, fmt.Errorf("%s has no list under the heading Debrief", file)
	}
	source := []byte(strings.ReplaceAll(list, ":** ", "** ")) // a card's title has a line of its own
	var cards bytes.Buffer
	err = html.New().Render(&cards, source, parser.New().Parse(source))
	return cards.Bytes(), err
}
