package slides

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestReadIncluded_Debrief(t *testing.T) {
	const (
		lesson = "# Lease\n\n- a rule\n\n## Debrief\n\nWhy it works.\n\n- **Fix:** Use\n  `now`.\n\n## Limits\n\n- a limit\n"
		want   = "<ul>\n<li><strong>Fix</strong> Use\n<code>now</code>.</li>\n</ul>\n"
	)
	file := filepath.Join(t.TempDir(), "README.md")
	for _, newline := range []string{"\n", "\r\n"} {
		write(t, file, strings.ReplaceAll(lesson, "\n", newline))
		if got, err := readIncluded(file + "#debrief"); err != nil || string(got) != want {
			t.Errorf("with %q, the cards are %q, %v; want %q", newline, got, err, want)
		}
	}
	write(t, file, strings.ReplaceAll(lesson, "Debrief", "Summary"))
	if got, err := readIncluded(file + "#debrief"); err == nil {
		t.Errorf("a lesson without a debrief has the cards %q, want an error", got)
	}
}
