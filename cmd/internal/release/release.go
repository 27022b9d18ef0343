// Package release gives tests the sources of the latest release, which is the only one that this version must work with.
package release

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

var listed = regexp.MustCompile(`(?m)^v\S+`)

// Latest returns the absolute path of the directory to which "make released" exports the last release in docs/releases.txt.
// root is the root of the checkout. If the directory is missing, Latest skips the test, or fails it if CI=true.
func Latest(t testing.TB, root string) string {
	t.Helper()
	list, err := os.ReadFile(filepath.Join(root, "docs", "releases.txt"))
	require.NoError(t, err)
	versions := listed.FindAllString(string(list), -1)
	require.NotEmpty(t, versions, "docs/releases.txt lists no release")
	latest := versions[len(versions)-1]

	dir, err := filepath.Abs(filepath.Join(root, ".bin", "released-"+latest))
	require.NoError(t, err)
	if _, err := os.Stat(dir); err != nil {
		skip := t.Skipf
		if os.Getenv("CI") == "true" {
			skip = t.Fatalf
		}
		skip("the sources of %s have not been exported; run make released", latest)
	}
	return dir
}
