package main

import (
	"fmt"
	"regexp"

	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
)

const timelineLines = 22

// numbers matches what differs between the repetitions of a call, such as an index or a session.
var numbers = regexp.MustCompile(`\b[0-9a-f]{4}\b|[0-9]+`)

// timeline returns the end of the story, with the calls of the member that failed and the notable ones of the others. It omits
// repetitions, and refusals unless they are the failure, but no entry that is highlighted.
func (p past) timeline(f *failure) scratch.Timeline {
	var steps scratch.Timeline
	seen, lastStep := map[string]bool{}, map[string]string{}
	for _, e := range p {
		gist, indent := e.of+numbers.ReplaceAllString(e.line, ""), "  "
		isBackground := e.of != "" && (seen[gist] || e.of != f.member.name && !e.notable)
		isNoise := e.isRefusal() && !f.timed || isBackground || e.line == lastStep[e.Lane]
		if e.line == "" || isNoise && e.importance == scratch.Background {
			continue
		}
		if e.of == "" {
			clear(seen)
			lastStep[e.Lane], indent = e.line, ""
		}
		seen[gist] = true
		steps = append(steps, scratch.Step{Text: fmt.Sprintf("%4.1fs %s%s", e.At.Seconds(), indent, e.line), Importance: e.importance})
	}
	return steps.Shorten(timelineLines)
}
