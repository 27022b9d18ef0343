package testkit

import (
	"os"
	"testing"

	page "github.com/protocluster/workshop/internal/trace"
)

// A Report is what Explore would report to the test.
type Report struct {
	Failed, Incomplete bool
	Text               string
}

// Search is like Explore, but returns its report. If replay is not empty, it replays that
// schedule.
func Search(t *testing.T, s Scenario, replay string) Report {
	t.Helper()
	if os.Getenv(page.DirVariable) == "" {
		t.Setenv(page.DirVariable, t.TempDir())
	}
	r := explore(t, s, replay)
	return Report{r.failed, r.incomplete, r.text}
}
