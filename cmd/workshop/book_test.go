package main

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/internal/verdict"
)

// verdict returns the saved verdict of 9.1.
func (l *student) verdict() (v verdict.Verdict) {
	l.t.Helper()
	require.NoError(l.t, json.Unmarshal([]byte(fixture.Read(l.t, l.root, ".workshop/verdicts/9.1.json")), &v))
	return v
}

func TestBook_RejectsAnUnknownExerciseBeforeItBuilds(t *testing.T) {
	workshop(t).run(2, "", "book", "three").Has("unknown exercise").Excludes("Building")
}

func TestVerdict_HoldsThePartsOfTheFailure(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the go command")
	}
	l := workshop(t)
	l.run(1, "", "test", "chapter9")
	assert.True(t, l.verdict().Untouched)

	fixture.Write(t, l.root, one, "package one\n\nfunc Do(int) error { println(`mine`); return nil }\n")
	out := l.run(1, "", "test", "one")
	v := l.verdict()
	assert.False(t, v.Untouched)
	require.NotNil(t, v.Report)
	out.Has("got:  "+v.Report.Got+"\n", "want: "+v.Report.Want+"\n", "README.md#"+v.Report.Section+"\n")
	assert.Contains(t, v.Printed, "mine")
	assert.Equal(t, []string{"Do(1)", "Do(-1)"}, v.Steps)
	assert.Equal(t, []verdict.Test{{Name: "Do: rejects negative", State: verdict.Failing}}, v.Tests)

	fixture.Write(t, l.root, one, "package one\n\nfunc Do(int) error { return missing }\n")
	l.run(1, "", "test", "one")
	assert.Contains(t, l.verdict().Crash.Where[0], "undefined: missing")

	fixture.Write(t, l.root, one, "package one\n\nfunc Do(n int) error {\n\tif n < 0 {\n\t\tgo panic(n)\n\t\t<-make(chan int)\n\t}\n\treturn nil\n}\n")
	fixture.Write(t, l.root, "exercises_test/chapter9/01_one/more_test.go", "package one_test\n")
	l.run(1, "", "test", "one")
	v = l.verdict()
	assert.Equal(t, "Do: rejects negative", v.Crash.Test)
	assert.Equal(t, []string{"Do(1)"}, v.Steps)
	assert.Contains(t, v.Notes[0], "Move more_test.go elsewhere")
}

func TestBook_NamesTheFixForAFailedBuild(t *testing.T) {
	l := workshop(t)
	t.Setenv("GOPROXY", "off")
	fixture.Write(t, l.root, "slides/go.mod", "module slides\n")
	fixture.Write(t, l.root, "slides/cmd/book/main.go", "package main\n\nimport _ \"example.com/missing\"\n")
	l.run(1, "", "book").Has("example.com/missing", "go -C slides mod download")
}

func TestNestedModulesBuildInAWorkspace(t *testing.T) {
	l := workshop(t)
	t.Setenv("GOWORK", "")
	fixture.Write(t, l.root, "go.work", "go 1.27\n\nuse .\n")
	fixture.Write(t, l.root, "slides/go.mod", "module slides\n")
	fixture.Write(t, l.root, "slides/cmd/book/main.go", "package main\n\nfunc main() { println(`served`) }\n")
	l.run(0, "", "book").Has("served")
}
