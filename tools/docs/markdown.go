package docs

import (
	"encoding/json"
	"fmt"
	"path"
	"strings"
)

// A document is a parsed Markdown file.
type document struct {
	file   string
	fences []fence
	prose  []string // one entry per line; empty inside code blocks
	faults []Fault  // syntax errors
}

// A fence is a fenced code block, or an HTML comment that starts with "<!-- go".
type fence struct {
	line     int // line number at which text starts
	language string
	source   string // the file that it quotes, relative to the document; usually empty
	text     string
	hidden   bool // it is an HTML comment
}

func (d *document) fault(line int, format string, args ...any) Fault {
	return Fault{File: d.file, Line: line, Text: fmt.Sprintf(format, args...)}
}

func parse(file, text string) document {
	d := document{file: file}
	var open *fence // the block being read
	var closing, indent string
	for i, line := range strings.Split(text, "\n") {
		prose, trimmed := "", strings.TrimLeft(line, " \t>")
		switch {
		case open == nil && strings.HasPrefix(trimmed, "<!-- go"):
			open, closing, indent = &fence{line: i + 2, language: "go", hidden: true}, "-->", ""
		case open == nil && opensFence(trimmed):
			indent = line[:len(line)-len(trimmed)]
			closing = trimmed[:len(trimmed)-len(strings.TrimLeft(trimmed, trimmed[:1]))]
			language, source, _ := strings.Cut(trimmed[len(closing):], " ")
			open = &fence{line: i + 2, language: language, source: source}
		case open != nil && strings.HasPrefix(trimmed, closing):
			d.fences = append(d.fences, *open)
			open = nil
		case open != nil:
			open.text += strings.TrimPrefix(line, indent) + "\n"
		default:
			prose = line
		}
		d.prose = append(d.prose, prose)
	}
	if open != nil {
		d.faults = append(d.faults, d.fault(open.line-1, "this block is never closed with %q", closing))
	}
	return d
}

func opensFence(line string) bool {
	return strings.HasPrefix(line, "```") || strings.HasPrefix(line, "~~~")
}

// languageFaults checks json and mermaid blocks and reports blocks in unknown languages.
func languageFaults(d document) []Fault {
	var faults []Fault
	for _, f := range d.fences {
		if f.language == "diff" && path.Base(d.file) == "ROUNDS.md" {
			continue // go tool workshop verify applies these
		}
		switch f.language {
		case "go", "sh": // gocode.go, commands.go
		case "text": // output
		case "mermaid":
			faults = append(faults, diagramFaults(d, f)...)
		case "json":
			if !json.Valid([]byte(f.text)) {
				faults = append(faults, d.fault(f.line, "invalid JSON"))
			}
		default:
			faults = append(faults, d.fault(f.line-1,
				"no check covers fences in %q; use go, sh, json, text or mermaid, or add a check to tools/docs", f.language))
		}
	}
	return faults
}

// diagramFaults reports two common Mermaid syntax errors that can be found without
// running Mermaid.
func diagramFaults(d document, f fence) []Fault {
	var faults []Fault
	switch kind := strings.Fields(f.text + " ?")[0]; kind {
	case "flowchart", "sequenceDiagram", "stateDiagram-v2", "classDiagram", "gantt":
	default:
		faults = append(faults, d.fault(f.line, "%q is not a known Mermaid diagram type", kind))
	}
	for i, line := range strings.Split(f.text, "\n") {
		if strings.Contains(line, ";") {
			faults = append(faults, d.fault(f.line+i, "Mermaid treats a semicolon as the end of the line; use a comma"))
		}
	}
	return faults
}
