//go:build integration

package browser_test

import (
	_ "embed"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/tools/browser"
)

//go:embed animation.js
var animation string

// TestTraces regenerates the traces in the slides, the README's animation and the screenshot of
// the viewer. Each one is a run of the library under testkit.Explore.
func TestTraces(t *testing.T) {
	redraws(t)
	const wallet = "TestExplore_PassesCorrectServices/retry_without_deduplication"
	b := openTab(t, browser.Screen{Width: 1280, Height: 720})
	for name, run := range map[string]struct {
		schedule string
		length   time.Duration
	}{
		"failover":  {"kill@replied:wallet/ada#1", 5 * time.Second},
		"pause":     {"pause@save:wallet/ada#1", 6050 * time.Millisecond},
		"duplicate": {"lose@reply:wallet/ada#1", 1012 * time.Millisecond},
	} {
		b.load(explore(t, wallet, run.schedule))
		var trace struct {
			Title    string           `json:"title"`
			Schedule string           `json:"schedule"`
			Events   []map[string]any `json:"events"`
		}
		must(t, json.Unmarshal([]byte(b.text("#trace")), &trace))
		trace.Events = slices.DeleteFunc(trace.Events, func(e map[string]any) bool { return e["at"].(float64) > float64(run.length) })
		for _, e := range trace.Events {
			if text, ok := e["text"].(string); ok {
				e["text"] = strings.Replace(text, "reply int ", "balance ", 1) // the wallet replies with a bare number
			}
		}
		data, err := json.Marshal(trace)
		must(t, err)
		must(t, os.WriteFile(filepath.Join(root, "slides", "traces", name+".json"), append(data, '\n'), 0o600))
		if name == "failover" {
			b.load(tracePage(t, trace))
			must(t, os.WriteFile(filepath.Join(root, "docs", "failover.svg"), []byte(value[string](b, animation+"animation()")), 0o600))
		}
	}
	b.load(explore(t, "TestExplore_FindsPlantedBugs/retry_without_deduplication", ""))
	png, err := b.Picture()
	must(t, err)
	must(t, os.WriteFile(filepath.Join(root, "docs", "guides", "trace.png"), png, 0o600))
}

// explore runs one of testkit's tests, and returns the URL of the page that it writes.
func explore(t *testing.T, test, schedule string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "test", "-C", root, "-v", "-count=1", "-run", test, "./pkg/protocluster/testkit")
	cmd.Env = append(os.Environ(), "TESTKIT_REPLAY="+schedule, "TESTKIT_TRACES="+t.TempDir())
	out, err := cmd.CombinedOutput()
	m := regexp.MustCompile(` tracefile (.*)`).FindSubmatch(out)
	if err != nil || m == nil {
		t.Fatalf("%s wrote no trace (error: %v):\n%s", test, err, out)
	}
	return "file://" + string(m[1])
}
