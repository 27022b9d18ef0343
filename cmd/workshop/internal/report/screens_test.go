package report

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

var update = flag.Bool("update", false, "rewrite the screens in testdata")

// TestScreens replays each recording of go test -json in testdata, and compares the reports of test and watch
// on a terminal of 80 by 24 with the file beside it.
func TestScreens(t *testing.T) {
	const rowsInWatch = 20 // the rest is its footer
	dir, err := filepath.Abs("testdata")
	require.NoError(t, err)
	recordings, err := filepath.Glob(filepath.Join(dir, "*.jsonl"))
	require.NoError(t, err)
	require.NotEmpty(t, recordings)
	tooltest.Workshop(t)

	for _, recording := range recordings {
		t.Run(filepath.Base(recording), func(t *testing.T) {
			v := replay(t, recording)
			var out strings.Builder
			term := &terminal.Terminal{Out: &out, Width: 80, Height: 24}
			term.Println("-- test --")
			v.Print(term)
			term.OfferKeys(func(key terminal.Key, _ string) string { return "press " + string(key) })
			term.Printf("-- watch --\n%s", v.Fit(term, rowsInWatch))

			screens := strings.TrimSuffix(recording, ".jsonl") + ".txt"
			if *update {
				require.NoError(t, os.WriteFile(screens, []byte(out.String()), 0o600))
			}
			want, err := os.ReadFile(screens)
			require.NoError(t, err)
			assert.Equal(t, string(want), out.String(), "if the change is intended, run this test with -update")
		})
	}
}

// replay returns the verdict on the events in file, as a run of the first exercise.
func replay(t *testing.T, file string) *Verdict {
	t.Helper()
	events, err := os.ReadFile(file)
	require.NoError(t, err)
	c := tooltest.Course(t)
	results, err := suite.Collect(c.Exercises()[:1], bytes.NewReader(events))
	require.NoError(t, err)

	r := results[0]
	r.Exercise.Tests = nil
	for _, test := range r.Tests {
		r.Exercise.Tests = append(r.Exercise.Tests, test.Name)
	}
	return Of(c, r, History{})
}
