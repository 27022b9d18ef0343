package route_test

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/route"
)

var update = flag.Bool("update", false, "rewrite the last line of each page")

var pagerLine = regexp.MustCompile(`\n(Previous|Next): .*\n*$`)

// The last line of each page leads a reader of the Markdown files along a newcomer's route.
func TestPagers(t *testing.T) {
	if testing.Short() {
		t.Skip("checks the lessons, which a learner may have changed")
	}
	r := route.New(readCourse(t), route.Learner{})
	for _, s := range r.All()[1:] {
		text, err := readFile(s.Page)
		if !assert.NoError(t, err) {
			continue
		}
		want := pager(t, r, s)
		if *update {
			body := strings.TrimRight(pagerLine.ReplaceAllString(string(text), ""), "\n")
			require.NoError(t, os.WriteFile(filepath.Join(root, s.Page), []byte(body+"\n\n"+want+"\n"), 0o600))
		} else if got := strings.TrimSpace(pagerLine.FindString(string(text))); got != want {
			t.Errorf("%s ends with %q, want %q; run this test with -update", s.Page, got, want)
		}
	}
}

func pager(t *testing.T, r *route.Route, from *route.Stop) string {
	t.Helper()
	link := func(to *route.Stop) string {
		file, err := filepath.Rel(filepath.Dir(from.Page), to.Page)
		require.NoError(t, err)
		return "[" + to.Title + "](" + filepath.ToSlash(file) + ")"
	}
	parts := []string{"Previous: " + link(r.Previous(from))}
	if next := r.Next(from); next != nil {
		parts = append(parts, "Next: "+link(next))
	}
	var offers []string
	for _, s := range r.Offers(from) {
		offers = append(offers, link(s))
	}
	if len(offers) > 0 {
		parts = append(parts, "Optional: "+strings.Join(offers, ", "))
	}
	return strings.Join(parts, " · ")
}
