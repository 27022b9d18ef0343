package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// failure matches the line that package hold logs for a failed bubble.
var failure = regexp.MustCompile(`JITTER=(\d+) JITTER_SITES='(.*)'`)

func TestJitter(t *testing.T) {
	const planted = "./testdata/planted"
	source, err := os.ReadFile(filepath.Join(planted, "planted.go"))
	require.NoError(t, err)
	out := t.TempDir()
	require.NoError(t, writeOverlay(out, []string{planted}))
	binary := filepath.Join(out, "planted.exe")
	built, err := exec.Command("go", "test", "-c", "-vet=off", "-overlay", filepath.Join(out, "overlay.json"), "-o", binary, planted).CombinedOutput()
	require.NoError(t, err, "%s", built)

	// run runs a test count times, and returns the output.
	run := func(test, count string, env ...string) string {
		cmd := exec.Command(binary, "-test.cpu=1", "-test.parallel=2", "-test.timeout=1m", "-test.run=^"+test+"$", "-test.count="+count)
		cmd.Env = append(env, "GOGC=off", "GODEBUG=asyncpreemptoff=1") // nothing else may reorder the goroutines
		output, _ := cmd.CombinedOutput()
		return string(output)
	}

	for test, site := range map[string]string{
		"TestStatements": "planted/planted.go:17",
		"TestCase":       "planted/planted.go:24",
		"TestElseIf":     "planted/planted.go:34",
	} {
		t.Run("finds the race of "+test, func(t *testing.T) {
			assert.Equal(t, "PASS\n", run(test, "1"), "without a seed")
			found := failure.FindAllStringSubmatch(run(test, "500", "JITTER=1"), -1)
			require.NotEmpty(t, found)
			seed, sites := found[0][1], found[0][2]
			assert.Contains(t, sites, site)

			assert.Less(t, len(found), 100, "most seeds should leave the site fast")
			assert.Regexp(t, failure, run(test, "1", "JITTER="+seed), "with the seed of a failure")
			assert.Regexp(t, failure, run(test, "1", "JITTER=1", "JITTER_SITES="+site), "with only the site of the race")
		})
	}

	t.Run("passes correct code", func(t *testing.T) {
		assert.Equal(t, "PASS\n", run("TestCorrect", "500", "JITTER=1"))
	})

	t.Run("the seed decides the order", func(t *testing.T) {
		sites := "JITTER_SITES=" + strings.Repeat("planted/planted.go:48 ", 10) // a list this long doesn't hold every pass
		order := run("TestOrder", "1", "JITTER=1", sites)
		assert.NotEqual(t, order, run("TestOrder", "1", "JITTER=2", sites))

		repeated := false
		for try := 0; try < 5 && !repeated; try++ { // on a busy machine, the runtime can still preempt a goroutine
			previous := order
			order = run("TestOrder", "1", "JITTER=1", sites)
			repeated = order == previous
		}
		assert.True(t, repeated)
	})

	t.Run("rejects parallel bubbles", func(t *testing.T) {
		assert.Contains(t, run("TestParallel", "1", "JITTER=1"), "pass -parallel=1")
	})

	t.Run("leaves its input alone", func(t *testing.T) {
		after, err := os.ReadFile(filepath.Join(planted, "planted.go"))
		require.NoError(t, err)
		assert.Equal(t, string(source), string(after))
	})
}
