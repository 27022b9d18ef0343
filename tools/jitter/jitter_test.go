//go:build !quick

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// failure matches the line that package hold logs for a failed bubble.
var failure = regexp.MustCompile(`JITTER=(\d+) JITTER_SITES='(.*)'`)

func TestJitter_FindsPlantedRaces(t *testing.T) {
	const planted = "./testdata/planted"
	source, err := os.ReadFile(filepath.Join(planted, "planted.go"))
	require.NoError(t, err)
	out := t.TempDir()
	require.NoError(t, writeOverlay(out, []string{planted}))
	binary := filepath.Join(out, "planted.exe")
	built, err := exec.Command("go", "test", "-c", "-vet=off", "-overlay", filepath.Join(out, "overlay.json"), "-o", binary, planted).CombinedOutput()
	require.NoError(t, err, "%s", built)

	// failures runs a test count times, and returns the seed and the sites of each failure.
	failures := func(test, count string, env ...string) [][]string {
		cmd := exec.Command(binary, "-test.cpu=1", "-test.run=^"+test+"$", "-test.count="+count)
		cmd.Env = append(env, "GOGC=off", "GODEBUG=asyncpreemptoff=1") // nothing else may reorder the goroutines
		output, err := cmd.CombinedOutput()
		found := failure.FindAllStringSubmatch(string(output), -1)
		require.Equal(t, len(found) > 0, err != nil, "%s", output)
		return found
	}

	for test, site := range map[string]string{
		"TestStatements": "planted/planted.go:17",
		"TestCase":       "planted/planted.go:24",
		"TestElseIf":     "planted/planted.go:34",
	} {
		t.Run(test, func(t *testing.T) {
			assert.Empty(t, failures(test, "20"), "without a seed")
			found := failures(test, "500", "JITTER=1")
			require.NotEmpty(t, found)
			seed, sites := found[0][1], found[0][2]
			assert.Contains(t, sites, site)

			assert.Less(t, len(found), 100, "most seeds should leave the site fast")
			assert.Len(t, failures(test, "1", "JITTER="+seed), 1, "with the seed of a failure")
			assert.Len(t, failures(test, "1", "JITTER=1", "JITTER_SITES="+site), 1, "with only the site of the race")
		})
	}
	assert.Empty(t, failures("TestCorrect", "500", "JITTER=1"))

	after, err := os.ReadFile(filepath.Join(planted, "planted.go"))
	require.NoError(t, err)
	assert.Equal(t, string(source), string(after), "the tool must not change its input")
}
