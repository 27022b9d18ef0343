package main

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

const (
	renamed   = "Renamed state.Edition2026.Durable to state.Durable in your code."
	kinds     = "chapters/chapter9/01_one/kinds.go" // a file that the learner has added
	kindsHead = "package one\n\nimport \"github.com/protocluster/workshop/pkg/protocluster/state\"\n\n"
	oldKinds  = kindsHead + "var _ = state.Edition2026.Durable()\n"
	newKinds  = kindsHead + "var _ = state.Durable()\n"
)

func TestMigrate_RenamesOnceWithABackup(t *testing.T) {
	const elsewhere = "solutions/chapter9/01_one/kinds.go"
	l := workshop(t)
	fixture.Write(t, l.root, kinds, oldKinds)
	fixture.Write(t, l.root, elsewhere, oldKinds)

	l.run(0, "", "list").Has(renamed, "The original files are in .workshop/copies/update-")
	l.run(0, "", "list").Excludes(renamed)
	assert.Equal(t, newKinds, fixture.Read(t, l.root, kinds))
	assert.Equal(t, oldKinds, fixture.Read(t, l.root, elsewhere))

	copies, err := filepath.Glob(progress.Dir + "/copies/*/chapter9/01_one/*")
	require.NoError(t, err)
	require.Len(t, copies, 1)
	require.Equal(t, oldKinds, fixture.Read(t, l.root, copies[0]))

	fixture.Write(t, l.root, kinds, oldKinds) // restores the backup
	l.run(0, "", "leave").Has(renamed)
	assert.Equal(t, newKinds, fixture.Read(t, l.root, kinds))
}

func TestMigrate_ChangesNothingWithoutABackup(t *testing.T) {
	l := workshop(t)
	fixture.Write(t, l.root, kinds, oldKinds)
	fixture.Write(t, l.root, progress.Dir+"/copies", "not a directory")

	l.run(1, "", "list").Has("could not be renamed", kinds)
	assert.Equal(t, oldKinds, fixture.Read(t, l.root, kinds))
}

func TestMigrate_KeepsAPass(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := workshop(t)
	l.solve()
	fixture.Write(t, l.root, "pkg/protocluster/state/state.go", "package state\n\nfunc Durable() int { return 0 }\n")
	fixture.Write(t, l.root, kinds, oldKinds)
	a := clitest.App(t)
	e := a.Course.Exercises()[0]
	before, err := learner.TakeFingerprints(e)
	require.NoError(t, err)
	a.Tracker.Update(e, func(r *progress.Record) { r.Passed, r.Tests = before.Code, before.Tests })

	l.run(0, "", "list").Has(renamed, updated, "done     One")
	l.run(0, "", "list").Has("done     One").Excludes(renamed, updated)
}

// A stage loses its pass if it is tested before the rename, by an old watch or while the file doesn't parse.
func TestMigrate_RestoresAPassThatAFailedBuildHasCost(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := workshop(t)
	l.solve()
	fixture.Write(t, l.root, "pkg/protocluster/state/state.go", "package state\n\nfunc Durable() int { return 0 }\n")
	fixture.Write(t, l.root, kinds, oldKinds)
	a := clitest.App(t)
	e := a.Course.Exercises()[0]
	before, err := learner.TakeFingerprints(e)
	require.NoError(t, err)
	a.Tracker.Update(e, func(r *progress.Record) { r.Revision, r.Runs, r.Tests = 1, 2, before.Tests })

	l.run(0, "", "list").Has(renamed, updated, "done     One")
	l.run(0, "", "list").Has("done     One").Excludes(renamed, updated)
}

func TestMigrate_WatchRenamesOnceTheFileParses(t *testing.T) {
	const unfinished = oldKinds + "func unfinished("
	l := workshop(t)
	fixture.Write(t, l.root, one, "not Go\n") // fails before anything is compiled
	fixture.Write(t, l.root, kinds, unfinished)

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	keys, keyboard := io.Pipe()
	out, printed := io.Pipe()
	go func() {
		run(ctx, []string{"watch", "9.1"}, keys, printed, printed)
		_ = printed.Close()
	}()
	w := &lines{t: t, in: out}
	w.await("q quit")
	assert.Equal(t, unfinished, fixture.Read(t, l.root, kinds))

	fixture.Write(t, l.root, kinds, oldKinds)
	w.await(renamed)
	w.await("q quit")
	assert.Equal(t, newKinds, fixture.Read(t, l.root, kinds))

	fmt.Fprintln(keyboard, "q")
	_, _ = io.Copy(io.Discard, out)
}
