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

// dependenciesOfMakeTest returns the packages in each test program that make test builds.
func dependenciesOfMakeTest(t *testing.T) map[string][]string {
	t.Helper()
	commands := strings.Join(linesOf(t, "make", "--dry-run", "test"), " ")
	packages := slices.DeleteFunc(strings.Fields(commands), func(word string) bool {
		return !strings.HasPrefix(word, module+"/") && !strings.HasPrefix(word, "./")
	})
	require.NotEmpty(t, packages, "make test names no packages in: %s", commands)

	dependencies := make(map[string][]string)
	for _, line := range linesOf(t, "go", append([]string{"list", "-test", `-f={{.ImportPath}} {{join .Deps " "}}`}, packages...)...) {
		if fields := strings.Fields(line); strings.HasSuffix(fields[0], ".test") {
			dependencies[fields[0]] = fields[1:]
		}
	}
	return dependencies
}

func TestMakeTest_CompilesNeitherExercisesNorSQLite(t *testing.T) {
	stubs, err := filepath.Glob("../../exercises_test/testdata/stubs/*/*")
	require.NoError(t, err)
	require.NotEmpty(t, stubs)
	reasons := map[string]string{"modernc.org/sqlite/lib": "which takes long to compile"}
	for _, dir := range stubs {
		_, name, _ := strings.Cut(dir, "/stubs/")
		reasons[module+"/chapters/"+name] = "which doesn't compile while a learner is editing it"
	}

	for program, dependencies := range dependenciesOfMakeTest(t) {
		for pkg, reason := range reasons {
			if slices.ContainsFunc(dependencies, func(d string) bool { return strings.HasPrefix(d+"/", pkg+"/") }) {
				t.Errorf("make test builds %s with %s, %s.\n"+
					"Remove the import, or move the test to a package that make test leaves out.", program, pkg, reason)
			}
		}
	}
}
