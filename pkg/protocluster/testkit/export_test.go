package testkit

import "testing"

// A Report is what Explore would report to the test.
type Report struct {
	Failed, Incomplete bool
	Text               string
}

// Search is like Explore, but returns its report. If replay is not empty, it replays that
// schedule.
func Search(t *testing.T, s Scenario, replay string) Report {
	t.Helper()
	r := explore(t, s, replay)
	return Report{r.failed, r.incomplete, r.text}
}
