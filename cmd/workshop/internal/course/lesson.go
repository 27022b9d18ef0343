package course

import (
	"bufio"
	"os"
	"regexp"
	"slices"
	"strings"
)

// RealRunAnchor returns the anchor of the section in which the learner runs their solution to e outside the tests, or "".
func (e *Exercise) RealRunAnchor() string {
	const heading = "Run it for real"
	if !slices.Contains(e.Headings(), heading) {
		return ""
	}
	return Anchor(heading)
}

var headingLine = regexp.MustCompile(`(?m)^##+ (.*\S)`)

// Headings returns the headings of the sections in e's lesson.
func (e *Exercise) Headings() (all []string) {
	text, _ := os.ReadFile(e.Path(e.Page())) // a missing lesson has no headings
	for _, m := range headingLine.FindAllStringSubmatch(string(text), -1) {
		all = append(all, m[1])
	}
	return all
}

// SectionText returns the body of the first Markdown section whose heading starts with
// heading, up to the next heading of the same level.
func SectionText(text, heading string) string {
	level := heading[:strings.Index(heading, " ")+1]
	var b strings.Builder
	inside := false
	lines := bufio.NewScanner(strings.NewReader(text))
	for lines.Scan() {
		line := lines.Text()
		switch {
		case strings.HasPrefix(line, heading):
			inside = true
		case strings.HasPrefix(line, level):
			if inside {
				return strings.TrimSpace(b.String())
			}
		case inside:
			b.WriteString(line + "\n")
		}
	}
	return strings.TrimSpace(b.String())
}
