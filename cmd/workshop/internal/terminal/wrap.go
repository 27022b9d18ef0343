package terminal

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// textWidth is the maximum width of wrapped text. It fits an 80-column terminal.
const textWidth = 78

// MinWidth is the minimum width of wrapped text, however narrow the terminal is.
const MinWidth = 20

var (
	item   = regexp.MustCompile(`^ *(?:-|\d+\.) `)
	markup = regexp.MustCompile("`[^`]*`|" + `\[([^\]]+)\]\([^)]+\)|\*\*`) // also matches code spans, to skip them
)

// unmark replaces each Markdown link in line with the link's text, and removes the marks of bold text.
func unmark(line string) string {
	return markup.ReplaceAllStringFunc(line, func(found string) string {
		if strings.HasPrefix(found, "`") {
			return found
		}
		return markup.ReplaceAllString(found, "$1")
	})
}

// WrapAt rewraps Markdown text to the given width and indents each line. It drops code
// fences and link targets, and keeps the line breaks in code and tables. Any other line
// exceeds width only if a single word does.
func WrapAt(text, indent string, width int) string {
	var out, words []string
	hang := ""
	flush := func() {
		out = append(out, layOut(words, indent, hang, width)...)
		words, hang = nil, ""
	}
	fenced := false
	for line := range strings.SplitSeq(text, "\n") {
		mark := item.FindString(line)
		switch {
		case strings.HasPrefix(line, "```"):
			flush()
			fenced = !fenced
		case fenced || strings.HasPrefix(line, "|") || strings.TrimSpace(line) == "":
			flush()
			out = append(out, strings.TrimRight(indent+line, " "))
		default:
			if mark != "" {
				flush()
				hang = strings.Repeat(" ", len(mark))
			}
			words = append(words, strings.Fields(unmark(line))...)
		}
	}
	flush()
	return strings.Join(out, "\n")
}

// layOut arranges words into lines. Every line starts with indent, and continuation lines
// also get hang.
func layOut(words []string, indent, hang string, width int) (lines []string) {
	line, begin := "", indent
	for _, word := range words {
		switch {
		case line == "":
			line = begin + word
		case utf8.RuneCountInString(line)+1+utf8.RuneCountInString(word) > width:
			lines, begin = append(lines, line), indent+hang
			line = begin + word
		default:
			line += " " + word
		}
	}
	if line != "" {
		lines = append(lines, line)
	}
	return lines
}
