package main

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/internal/quick"
)

const (
	renamed   = "Renamed state.Edition2026.Durable to state.Durable in your code."
	kinds     = "chapters/chapter9/01_one/kinds.go" // a file that the learner has added
	kindsHead = "package one\n\nimport \"github.com/protocluster/workshop/pkg/protocluster/state\"\n\n"
	oldKinds  = kindsHead + "var _ = state.Edition2026.Durable()\n"
	newKinds  = kindsHead + "var _ = state.Durable()\n"
)

const (
	importsState = "package one\n\nimport \"" + statePackage + "\"\n\n"
	oldCode      = importsState + "var _ = state.Edition2026.Durable()\n"
	newCode      = importsState + "var _ = state.Durable()\n"
)

func TestWithoutEdition(t *testing.T) {
	importsAs := func(name string) string { return "package one\nimport " + name + " `" + statePackage + "`\n" }
	tests := []struct{ name, text string }{ // the text between « and » is cut
		{"two calls", importsState + "var a, b = state.«Edition2026.»Durable(s, t),   state.«Edition2026.»Durable(s, t)"},
		{"a function value", importsState + "var f = state.«Edition2026.»Durable\n"},
		{"an alias", importsAs("st") + "var a, b = st.«Edition2026.»Durable(), state.Edition2026.Durable()\n"},
		{"a dot import", importsAs(".") + "var a = «Edition2026.»Durable()\n"},
		{"a byte order mark and CRLF", "\ufeff" + strings.ReplaceAll(importsState+"var a = state.«Edition2026.»Durable()\n", "\n", "\r\n")},
		{"a line break", importsState + "var a = state.«Edition2026.» // é\n\tDurable()\n"},
		{"a space", importsState + "var a = state.«Edition2026 . »Durable()\n"},
		{"a line directive", importsState + "//line other.go:90\nvar a = state.«Edition2026.»Durable()\n"},
		{"a comment and a string", importsState + "// state.Edition2026.Durable\nvar a = \"state.Edition2026.Durable\"\n"},
		{"another package", "package one\nimport \"example.com/state\"\nvar a = state.Edition2026.Durable()\n"},
		{"a syntax error", oldCode + "func unfinished("},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := strings.NewReplacer("«", "", "»", "").Replace(test.text)
			want := regexp.MustCompile(`«.*?»`).ReplaceAllString(test.text, "")
			assert.Equal(t, want, string(withoutEdition([]byte(text))))
		})
	}
}

func TestMigratedFiles_SkipsWhatIsNotTheLearnersCode(t *testing.T) {
	want := []string{"box/added/more.go", "box/box.go", "box/box_test.go"}
	skipped := []string{"box/.#box.go", "box/_old/box.go", "box/box.go.txt", "box/box.pb.go", "box/testdata/box.go", "own/go.mod", "own/main.go"}
	dir := fstest.MapFS{"box/new.go": {Data: []byte(newCode)}, "box/link.go": {Data: []byte("box.go"), Mode: fs.ModeSymlink}}
	for _, name := range slices.Concat(want, skipped) {
		dir[name] = &fstest.MapFile{Data: []byte(oldCode)}
	}
	assert.Equal(t, want, slices.Sorted(maps.Keys(migratedFiles(dir))))
}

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
	quick.Skip(t, "compiles and runs exercises")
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
	quick.Skip(t, "compiles and runs exercises")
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
