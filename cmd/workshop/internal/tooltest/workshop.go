// Package tooltest sets up a learner's clone for the tests of the workshop tool, and checks what the tool prints.
// It imports none of the tool's shared packages or commands, so that the tests of each can use it.
package tooltest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/changelog"
	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/scaffold"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// The learner's files in a [Workshop].
const (
	One = "chapters/chapter9/01_one/one.go"
	Two = "chapters/chapter9/02_two/two.go"
)

// Workshop creates a workshop with two exercises, as "author new" scaffolds them, and changes to its directory.
func Workshop(t *testing.T) (root string) {
	t.Helper()
	exercises := []fixture.Exercise{
		{ID: "9.1", Dir: "01_one", Title: "One", Objective: "The first.", Minutes: 10, Level: "core", Draft: true},
		{ID: "9.2", Dir: "02_two", Title: "Two", Objective: "The second.", Minutes: 20, Level: "stretch", Draft: true},
	}
	// Every test of a package reuses the same directory so that they share the build cache.
	root = filepath.Join(os.TempDir(), fmt.Sprint("workshop-test-", os.Getpid()))
	t.Cleanup(func() { _ = os.RemoveAll(root) })
	fixture.WorkshopAt(t, root, exercises, nil)
	t.Chdir(root)

	for _, draft := range Course(t).All() {
		_, err := scaffold.Write(draft)
		require.NoError(t, err)
	}
	for i := range exercises {
		exercises[i].Draft = false
		exercises[i].Tests = []string{"TestDo_RejectsNegative"}
		exercises[i].Wrong = []course.Wrong{{Misconception: "example-misconception", Test: "TestDo_RejectsNegative"}}
	}
	fixture.Manifest(t, root, exercises)

	for _, e := range Course(t).Exercises() {
		require.NoError(t, variant.SaveStubs(e))
		require.NoError(t, checksum.Write(e))
		require.NoError(t, changelog.Write(e, false))
	}
	return root
}

// Solve writes a correct solution to the first exercise of the [Workshop] in root.
func Solve(t *testing.T, root string) {
	t.Helper()
	fixture.Write(t, root, One, fixture.Read(t, root, "solutions/chapter9/01_one/one.go"))
}

// CopyOfCourse copies the real lessons, the stubs and the given directories, and changes to the directory of the copy.
func CopyOfCourse(t *testing.T, dirs ...string) (root string) {
	t.Helper()
	if testing.Short() {
		t.Skip("copies the exercises, which a learner may have changed")
	}
	root = t.TempDir()
	for _, dir := range append(dirs, "chapters", "exercises_test/testdata/stubs") {
		require.NoError(t, os.CopyFS(filepath.Join(root, dir), os.DirFS(filepath.Join(fixture.Origin(t), dir))))
	}
	fixture.Write(t, root, "go.mod", fixture.Read(t, fixture.Origin(t), "go.mod"))
	t.Chdir(root)
	return root
}

// FromScratch is like [CopyOfCourse], and copies what hint and diff need for From scratch.
func FromScratch(t *testing.T) (root string) {
	t.Helper()
	return CopyOfCourse(t, "solutions/chapter4/18_scratch")
}

// WholeCluster is like [CopyOfCourse], and copies what hint and diff need for Whole cluster. It also returns that exercise.
func WholeCluster(t *testing.T) (root string, e *course.Exercise) {
	t.Helper()
	root = CopyOfCourse(t, "solutions/chapter4/19_whole", "exercises_test/chapter4/19_whole")
	e, err := Course(t).Exercise("whole-cluster")
	require.NoError(t, err)
	return root, e
}

// Course loads the course that the working directory is in. That is the real one unless the test has changed directory.
func Course(t *testing.T) *course.Course {
	t.Helper()
	dir, err := os.Getwd()
	require.NoError(t, err)
	root, err := course.Find(dir)
	require.NoError(t, err)
	c, err := course.Load(root)
	require.NoError(t, err)
	return c
}
