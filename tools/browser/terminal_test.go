//go:build integration

package browser_test

import (
	"encoding/base64"
	"html/template"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/protocluster/workshop/tools/browser"
)

// terminal renders a command's output in the style of a terminal.
var terminal = template.Must(template.New("terminal").Parse(`<!doctype html><title>terminal</title><style>
body { margin: 0; background: #10141a; color: #d7dde5; font: 13px/18px 'DejaVu Sans Mono', monospace; }
pre { margin: 14px 18px; white-space: pre-wrap; }
.prompt { color: #8b949e; }
.bad { color: #ff9e64; font-weight: bold; }
.good { color: #7fd1ae; }
</style><pre><span class=prompt>$</span> {{.Command}}
{{range .Lines}}<span class="{{.Class}}">{{.Text}}</span>
{{end}}</pre>`))

type line struct{ Class, Text string }

// Patterns for highlighting faults and recoveries.
var (
	isBad  = regexp.MustCompile(`kill -(9|STOP|CONT)`)
	isGood = regexp.MustCompile(`recovered on|rejoined as|stale fencing tokens: 0|^All checks passed`)
)

// TestTerminal regenerates the screenshot of the demo running on Consul.
func TestTerminal(t *testing.T) {
	redraws(t)
	out, err := demoCommand(t).Output()
	if err != nil {
		t.Fatalf("demo failed: %v\n%s", err, out)
	}
	var lines []line
	for text := range strings.SplitSeq(strings.TrimRight(string(out), "\n"), "\n") {
		l := line{Text: text}
		switch {
		case isGood.MatchString(text):
			l.Class = "good"
		case isBad.MatchString(text):
			l.Class = "bad"
		}
		if strings.HasPrefix(text, "All checks passed") { // the summary after it repeats earlier output
			lines = append(lines, line{l.Class, "All checks passed: …"})
			break
		}
		lines = append(lines, l)
	}
	var html strings.Builder
	if err := terminal.Execute(&html, map[string]any{"Command": "make demo PROVIDER=consul", "Lines": lines}); err != nil {
		t.Fatal(err)
	}
	b := openTab(t, browser.Screen{Width: 1000, Height: int64(28 + 18*(len(lines)+3))}) // the prompt and two wrapped lines
	b.load("data:text/html;charset=utf-8;base64," + base64.StdEncoding.EncodeToString([]byte(html.String())))
	png, err := b.Picture()
	if err != nil {
		t.Fatal(err)
	}
	if len(png) > maxPictureBytes {
		t.Errorf("the picture is %d bytes, want at most %d", len(png), maxPictureBytes)
	}
	if err := os.WriteFile(filepath.Join(root, "cmd", "demo", "terminal.png"), png, 0o600); err != nil {
		t.Fatal(err)
	}
}
