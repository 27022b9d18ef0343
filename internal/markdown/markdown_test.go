package markdown_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/internal/markdown"
)

const (
	first = "One.\n```sh\n## a comment\n```\n#1 is no heading.\n### Detail\nMore.\n"
	page  = "# Title\n## 1. First\r\n" + first + "## 2. Second\n\nTwo."
)

func TestSections(t *testing.T) {
	second := strings.Index(page, "## 2.")
	assert.Equal(t, []markdown.Section{
		{Level: 1, Title: "Title", Body: strings.TrimPrefix(page, "# Title\n"), End: len(page)},
		{Level: 2, Title: "1. First", Body: first, End: second},
		{Level: 3, Title: "Detail", Body: "More.\n", End: second},
		{Level: 2, Title: "2. Second", Body: "\nTwo.", End: len(page)},
	}, markdown.Sections(page))
}

func TestSectionText(t *testing.T) {
	assert.Equal(t, "Two.", markdown.SectionText(page, "2. "))
	assert.Empty(t, markdown.SectionText(page, "Detail"))
}
