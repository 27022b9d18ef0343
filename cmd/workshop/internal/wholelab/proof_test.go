package wholelab_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
)

func loadCourse(t *testing.T) *course.Course {
	t.Helper()
	root, err := filepath.Abs("../../../..")
	require.NoError(t, err)
	c, err := course.Load(root)
	require.NoError(t, err)
	return c
}

func referenceCast() wholelab.Cast {
	cast := wholelab.Cast{}
	for _, part := range wholelab.Parts {
		cast[part] = wholelab.Reference
	}
	return cast
}

// judgeAsWholeCluster runs rounds 1 to 5 of Whole cluster on the member that is made of the parts.
func judgeAsWholeCluster(t *testing.T, cast wholelab.Cast, flags ...string) (output string, err error) {
	t.Helper()
	c := loadCourse(t)
	e, err := c.Exercise(wholelab.Exercise)
	require.NoError(t, err)
	plan, err := cast.Plan(c)
	require.NoError(t, err)
	require.NoError(t, plan.Use(e, wholelab.PartsDir))
	overlay, err := plan.Write(c.Root)
	require.NoError(t, err)

	// Reading the sources keeps go test from caching a result after they have changed.
	for _, dir := range []string{wholelab.PartsDir, e.TestDir()} {
		_, err := e.Read(dir)
		require.NoError(t, err)
	}
	for part := range cast {
		exercise, err := c.Exercise(string(part))
		require.NoError(t, err)
		_, err = e.Read(exercise.SolutionDir())
		require.NoError(t, err)
	}

	args := append([]string{"test", "-vet=off", "-v", "-overlay=" + overlay, "-run=^TestRound[1-5]_", "./" + e.TestDir()}, flags...)
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir = c.Root
	cmd.Env = append(os.Environ(), "TESTKIT_TRACES=off")
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestMember_PassesRoundsOneToFive(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles exercises, which a learner may have changed")
	}
	output, err := judgeAsWholeCluster(t, referenceCast())
	require.NoError(t, err, output)
	assert.Contains(t, output, "--- PASS: TestRound5_AnyFaults")
	assert.NotContains(t, output, "--- SKIP")
}

func TestMember_HasTheEnvOfWholeCluster(t *testing.T) {
	if testing.Short() {
		t.Skip("reads a chapter, which a learner may have changed")
	}
	c := loadCourse(t)
	e, err := c.Exercise(wholelab.Exercise)
	require.NoError(t, err)
	want, err := os.ReadFile(e.Path(e.SolutionDir(), "env.go"))
	require.NoError(t, err)
	got, err := os.ReadFile(e.Path(wholelab.PartsDir, "env.go"))
	require.NoError(t, err)

	assert.Equal(t, strings.ReplaceAll(string(want), "whole", "parts"), string(got))
}
