package docs

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// announcement is the code for which the presence recipe has only a comment.
const announcement = "\nif err := announceDeparture(); err != nil { return err }"

// TestStreamReader runs testdata/stream_test.go against the follow function and the presence recipe in the streams guide.
func TestStreamReader(t *testing.T) {
	if testing.Short() {
		t.Skip("builds and tests the code of a guide")
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	source := readFile(t, "testdata/stream_test.go")
	for _, f := range parse("streams.md", string(readFile(t, filepath.Join(root, "docs/guides/streams.md")))).fences {
		if strings.HasPrefix(f.text, "func follow(") || strings.HasPrefix(f.text, "const grace ") {
			source = append(source, strings.Replace(f.text, "// and announce that", announcement, 1)...)
		}
	}
	const dir = "pkg/protocluster/cluster/grain/internal" // as in TestShop
	temp := t.TempDir()
	file, overlay := filepath.Join(temp, "stream_test.go"), filepath.Join(temp, "overlay.json")
	encoded, err := json.Marshal(map[string]map[string]string{"Replace": {filepath.Join(root, dir, "stream_test.go"): file}})
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, file, source)
	writeFile(t, overlay, encoded)
	cmd := exec.CommandContext(t.Context(), "go",
		slices.Concat([]string{"test"}, buildFlags(), []string{"-vet=off", "-overlay", overlay, "./" + dir})...)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("go test: %v\n%s", err, out)
	}
}
