// Package markdown finds the sections of a Markdown page. It is no parser: the workshop command uses it, and must compile quickly.
package markdown

import (
	"regexp"
	"slices"
	"strings"
)

// A Section is a heading and what follows it, up to the next heading of the same level or a higher one.
type Section struct {
	Level int // the number of # signs
	Title string
	Body  string // includes the subsections
	End   int    // the offset of the end of Body in the page
}

var headingLine = regexp.MustCompile(`^(#{1,6}) +(.*\S)`)

// Sections returns the sections of a page, in the order of their headings. A line in a fenced code block is no heading.
func Sections(page string) []Section {
	var all []Section
	offset, inCode := 0, false
	for line := range strings.Lines(page) {
		start := offset
		offset += len(line)
		if strings.HasPrefix(line, "```") {
			inCode = !inCode
		}
		heading := headingLine.FindStringSubmatch(line)
		if inCode || heading == nil {
			continue
		}

		level := len(heading[1])
		for i, s := range all { // a section extends to the end of the page until a heading ends it
			if s.End == len(page) && s.Level >= level {
				all[i].Body, all[i].End = strings.TrimSuffix(s.Body, page[start:]), start
			}
		}
		all = append(all, Section{Level: level, Title: heading[2], Body: page[offset:], End: len(page)})
	}
	return all
}

// MainSections returns the sections of level 2, which are those directly below a page's title.
func MainSections(page string) []Section {
	return slices.DeleteFunc(Sections(page), func(s Section) bool { return s.Level != 2 })
}

// SectionText returns the trimmed body of the first main section whose title starts with prefix, or "".
func SectionText(page, prefix string) string {
	for _, s := range MainSections(page) {
		if strings.HasPrefix(s.Title, prefix) {
			return strings.TrimSpace(s.Body)
		}
	}
	return ""
}
