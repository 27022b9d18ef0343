package processtest

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Build compiles a main package or file with the module whose root is dir, and returns the path of the program, which
// is alone in a temporary directory. The flags are those of go build. Build calls [DependOn] for the program's sources.
func Build(t testing.TB, dir, main string, flags ...string) string {
	t.Helper()
	args := slices.Concat(flags, []string{main})
	DependOn(t, dir, args...)

	bin := t.TempDir()
	goCommand(t, dir, slices.Concat([]string{"build", "-buildvcs=false", "-ldflags=-s", "-o", bin}, args))
	programs, err := os.ReadDir(bin)
	if err != nil || len(programs) != 1 {
		t.Fatalf("go build %s wrote %v (error %v), want one program", main, programs, err)
	}
	return filepath.Join(bin, programs[0].Name())
}

// DependOn makes go test discard the cached result of t when the sources of some packages, or of their imports, change.
// The cache sees only the files that the test's own process opens or stats, so call DependOn before another process
// compiles them. args are the build flags and the packages, and dir is the root of their module.
//
// The cache ignores all files outside the test's module. A test that compiles another module must run with -count=1.
func DependOn(t testing.TB, dir string, args ...string) {
	t.Helper()
	paths := []string{filepath.Join(dir, "go.mod"), filepath.Join(dir, "go.sum")}
	listing := goCommand(t, dir, slices.Concat([]string{"list", "-buildvcs=false", "-deps", "-json"}, args))
	for packages := json.NewDecoder(bytes.NewReader(listing)); packages.More(); {
		var p listedPackage
		if err := packages.Decode(&p); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, p.sources()...)
	}

	for _, path := range paths {
		_, _ = os.Stat(path) // the cache also records that a file is missing
	}
}

// A listedPackage is a package as go list describes it.
type listedPackage struct {
	Dir      string
	Standard bool
	Module   struct{ Version string }

	GoFiles, CgoFiles, CFiles, HFiles, SFiles, EmbedFiles []string
	IgnoredGoFiles, IgnoredOtherFiles                     []string // an edit of its build constraint can add such a file
}

// sources returns the paths of the package's files, and of the directories in which a new file would change it.
// It returns nothing for a package that go.mod pins.
func (p listedPackage) sources() []string {
	if p.Standard || p.Module.Version != "" {
		return nil
	}
	paths := []string{p.Dir}
	for _, name := range slices.Concat(p.GoFiles, p.CgoFiles, p.CFiles, p.HFiles, p.SFiles, p.IgnoredGoFiles, p.IgnoredOtherFiles) {
		paths = append(paths, filepath.Join(p.Dir, name))
	}
	for _, name := range p.EmbedFiles {
		for ; name != "."; name = filepath.Dir(name) {
			paths = append(paths, filepath.Join(p.Dir, name))
		}
	}
	return paths
}

// goCommand runs the go command in dir, and returns its standard output.
func goCommand(t testing.TB, dir string, args []string) []byte {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return out
}
