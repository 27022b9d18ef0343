package main

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/internal/quick"
	"github.com/protocluster/workshop/internal/verdict"
)

// app returns the parts of a command that has no input and discards its output.
func (l *learner) app() *app {
	l.t.Helper()
	a, err := newApp(l.t.Context(), newTerminal(strings.NewReader(""), io.Discard, io.Discard))
	require.NoError(l.t, err)
	return a
}

// verdict returns the saved verdict of 9.1.
func (l *learner) verdict() (v verdict.Verdict) {
	l.t.Helper()
	require.NoError(l.t, json.Unmarshal([]byte(fixture.Read(l.t, l.root, ".workshop/verdicts/9.1.json")), &v))
	return v
}

func TestBook_TranslatesArguments(t *testing.T) {
	l := workshop(t)
	t.Chdir("chapters")
	a := l.app()
	for args, want := range map[string][]string{
		"":                               {"-page", "chapters/chapter9/README.md"},
		"two -no-open -addr 127.0.0.1:0": {"-addr", "127.0.0.1:0", "-open=false", "-page", "chapters/chapter9/02_two/README.md"},
		"two -allow-host ide.example":    {"-allow-host", "ide.example", "-page", "chapters/chapter9/02_two/README.md"},
		"-o site":                        {"-o", filepath.Join(a.dir, "site")},
	} {
		got, _, err := a.bookArguments(strings.Fields(args))
		require.NoError(t, err)
		assert.Equal(t, append([]string{"-root", a.course.Root}, want...), got)
	}
	l.run(2, "", "book", "three").has("unknown exercise").excludes("Building")
}

func TestVerdict_FollowsTheLatestRun(t *testing.T) {
	l := workshop(t)
	a := l.app()
	fixture.Write(t, l.root, "trace.html", "the trace")
	test := &suite.Test{Name: "TestDo_RejectsNegative", Ended: suite.Failed, TraceFile: "trace.html",
		Output: []string{"\x1b[2Jfirst", strings.Repeat("é", maxVerdict), "last"}}
	r := &suite.Result{Exercise: a.course.Exercises()[0], Ended: suite.Failed, Tests: []*suite.Test{test}}
	r.Causes = []string{"a cause"}
	require.NoError(t, a.runner.writeVerdict(r, true))
	v := l.verdict()
	assert.Contains(t, v.Notes, "In your code: a cause")
	assert.False(t, v.Passed)
	assert.Equal(t, "0 of 1 tests pass", v.Summary)
	assert.Regexp(t, `(?s)\nfirst\n.*\nlast\n`, v.Output)
	assert.NotContains(t, v.Output, string(utf8.RuneError))
	assert.LessOrEqual(t, len(v.Output), maxVerdict)
	assert.Equal(t, "the trace", fixture.Read(t, l.root, ".workshop/verdicts/9.1.html"))

	r.Ended = suite.Passed
	test.Ended = suite.Passed
	for _, intact := range []bool{false, true} {
		require.NoError(t, a.runner.writeVerdict(r, intact))
		assert.Equal(t, intact, l.verdict().Passed)
		assert.NoFileExists(t, ".workshop/verdicts/9.1.html")
	}
}

func TestVerdict_HoldsThePartsOfTheFailure(t *testing.T) {
	quick.Skip(t, "runs the go command")
	l := workshop(t)
	l.run(1, "", "test", "chapter9")
	assert.True(t, l.verdict().Untouched)

	fixture.Write(t, l.root, one, "package one\n\nfunc Do(int) error { println(`mine`); return nil }\n")
	out := l.run(1, "", "test", "one")
	v := l.verdict()
	assert.False(t, v.Untouched)
	require.NotNil(t, v.Report)
	out.has("got:  "+v.Report.Got+"\n", "want: "+v.Report.Want+"\n", "README.md#"+v.Report.Section+"\n")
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

func TestMarkRunning_LastsUntilDone(t *testing.T) {
	rn := workshop(t).app().runner
	synctest.Test(t, func(t *testing.T) {
		done := rn.markRunning(t.Context(), "9.1")
		synctest.Wait()
		require.NoError(t, os.Remove(".workshop/verdicts/9.1.running"))
		<-time.After(verdict.Heartbeat)
		synctest.Wait()
		assert.FileExists(t, ".workshop/verdicts/9.1.running")
		done()
		assert.NoFileExists(t, ".workshop/verdicts/9.1.running")
	})
}

func TestAttempt_IsMarkedAsRunning(t *testing.T) {
	quick.Skip(t, "runs the go command")
	const marker = ".workshop/verdicts/9.1.running"
	l := workshop(t)
	fixture.Write(t, l.root, one, "not Go\n") // fails before anything is compiled
	a := l.app()
	_, err := a.runner.attempt(t.Context(), a.course.Exercises()[0], suite.Options{}, true, func(*suite.Result) bool {
		return assert.EventuallyWithT(t, func(t *assert.CollectT) { assert.FileExists(t, marker) }, 10*time.Second, time.Millisecond)
	})
	require.NoError(t, err)
	assert.NoFileExists(t, marker)
}

func TestBook_NamesTheFixForAFailedBuild(t *testing.T) {
	l := workshop(t)
	t.Setenv("GOPROXY", "off")
	fixture.Write(t, l.root, "slides/go.mod", "module slides\n")
	fixture.Write(t, l.root, "slides/cmd/book/main.go", "package main\n\nimport _ \"example.com/missing\"\n")
	l.run(1, "", "book").has("example.com/missing", "go -C slides mod download")
}

func TestNestedModulesBuildInAWorkspace(t *testing.T) {
	l := workshop(t)
	t.Setenv("GOWORK", "")
	fixture.Write(t, l.root, "go.work", "go 1.26\n\nuse .\n")
	fixture.Write(t, l.root, "slides/go.mod", "module slides\n")
	fixture.Write(t, l.root, "slides/cmd/book/main.go", "package main\n\nfunc main() { println(`served`) }\n")
	l.run(0, "", "book").has("served")
	failure, err := runQuietly(t.Context(), "slides", "go", "list", "./cmd/book")
	require.NoError(t, err)
	assert.Empty(t, failure)
}
