//go:build unix

package scripts_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const module = "github.com/protocluster/workshop"

// linesOf runs a command in the repository's root, and returns the lines of its output.
func linesOf(t *testing.T, name string, args ...string) []string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir = "../.."
	cmd.Env = append(os.Environ(), "MAKEFLAGS=") // it has the variables of the make that runs this test
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, err, "%s: %s", name, &stderr)
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}

// In-package tests change their package, so go test compiles everything between it and its external tests again.
func TestInPackageTests_CompileAtMostOneOtherPackageAgain(t *testing.T) {
	again := make(map[string][]string)
	for _, line := range linesOf(t, "go", "list", "-test", "-deps", "-f={{if .ForTest}}{{.ForTest}} {{.ImportPath}}{{end}}", "./...") {
		fields := strings.Fields(line) // TESTED PACKAGE [TESTED.test]
		if tested, pkg := fields[0], fields[1]; pkg != tested && pkg != tested+"_test" {
			again[tested] = append(again[tested], strings.TrimPrefix(pkg, module+"/"))
		}
	}
	for tested, packages := range again {
		if len(packages) > 1 {
			t.Errorf("the in-package tests of %s make go test compile %d other packages again:\n%s\n"+
				"Test through its exported names, move the subject of those tests to a package of its own, "+
				"or move the external tests that import these packages to another directory.",
				tested, len(packages), strings.Join(packages, "\n"))
		}
	}
}

func TestMakeTest_CompilesNoExercise(t *testing.T) {
	stubs, err := filepath.Glob("../../exercises_test/testdata/stubs/*/*")
	require.NoError(t, err)
	require.NotEmpty(t, stubs)
	var exercises []string
	for _, dir := range stubs {
		_, name, _ := strings.Cut(dir, "/stubs/")
		exercises = append(exercises, module+"/chapters/"+name)
	}

	commands := strings.Join(linesOf(t, "make", "--dry-run", "test"), " ")
	packages := slices.DeleteFunc(strings.Fields(commands), func(word string) bool {
		return !strings.HasPrefix(word, module+"/") && !strings.HasPrefix(word, "./")
	})
	require.NotEmpty(t, packages, "make test names no packages in: %s", commands)

	for _, line := range linesOf(t, "go", append([]string{"list", "-test", `-f={{.ImportPath}} {{join .Deps " "}}`}, packages...)...) {
		pkg, dependencies, _ := strings.Cut(line, " ")
		for dependency := range strings.FieldsSeq(dependencies) {
			isExercise := slices.ContainsFunc(exercises, func(e string) bool { return strings.HasPrefix(dependency+"/", e+"/") })
			if isExercise && strings.HasSuffix(pkg, ".test") {
				t.Errorf("%s imports %s, so make test fails while a learner is editing that exercise.\n"+
					"Remove the import, or move the test to a package that make test leaves out.", pkg, dependency)
			}
		}
	}
}
