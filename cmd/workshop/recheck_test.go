package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

const updated = "The workshop has been updated"

// Records written by earlier releases have no fingerprint of the tests.
func TestRecheck_KeepsProgressFromEarlierRelease(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := workshop(t)
	l.solve()
	fixture.Write(t, l.root, progress.Dir+"/progress.json",
		`{"exercises": {"9.1": {"passed": "old", "hints": 2, "runs": 7}, "9.2": {"passed": "old"}}}`)

	l.run(0, "", "list").Has(updated, "done     One", "> changed  Two") // 9.2 no longer passes
	l.run(0, "", "list").Has("done     One", "> changed  Two").Excludes(updated)

	p, err := progress.Open(l.root).Load()
	require.NoError(t, err)
	assert.Equal(t, 2, p.Exercises["9.1"].Hints)
	assert.Equal(t, 7, p.Exercises["9.1"].Runs)
}

// Release v0.17.0 asked for a recheck by clearing the fingerprint of the tests, if a failed build had cost the pass.
func TestRecheck_RestoresAPassThatAFailedBuildHasCost(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := workshop(t)
	l.solve()
	a := clitest.App(t)
	a.Tracker.Update(a.Course.Exercises()[0], func(r *progress.Record) { r.Revision, r.Runs = 1, 2 })

	l.run(0, "", "list").Has(updated, "done     One")
	l.run(0, "", "list").Has("done     One").Excludes(updated)
}

func TestRecheck_RunsOnlyAfterUpdate(t *testing.T) {
	variation(t)
	const tests = "exercises_test/chapter9/01_one/one_test.go"
	l := workshop(t)
	l.solve()
	l.run(0, "", "test")

	fixture.Write(t, l.root, one, fixture.Read(t, l.root, one)+"\nvar more int\n")
	l.run(0, "", "list").Has("changed  One").Excludes(updated)
	fixture.Write(t, l.root, tests, fixture.Read(t, l.root, tests)+"\n// Edited.\n")
	l.run(0, "", "list").Has("changed  One").Excludes(updated)

	mine := fixture.Read(t, l.root, one)
	l.run(0, "", "author", "stubs", "9.1") // updates the checksums, as a release would
	fixture.Write(t, l.root, one, mine)
	l.run(0, "", "list").Has(updated, "done     One")
}
