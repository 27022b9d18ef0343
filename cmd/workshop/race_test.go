package main

import (
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
)

func skipWithoutDetector(tb testing.TB) {
	tb.Helper()
	if !runner.NewDetector(tb.Context()).IsEnabled() {
		tb.Skip("the race detector needs a C compiler")
	}
}

func TestLearner_DataRaceFails(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := workshop(t)
	skipWithoutDetector(t)
	fixture.Write(t, l.root, "exercises_test/chapter9/01_one/one_test.go", `package one_test

import (
	"sync"
	"testing"

	one "github.com/protocluster/workshop/chapters/chapter9/01_one"
)

func TestDo_RejectsNegative(*testing.T) {
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() { _ = one.Do(1) })
	}
	callers.Wait()
}
`)
	l.run(0, "", "author", "stubs", "-compatible", "9.1") // updates the test checksums
	fixture.Write(t, l.root, one, "package one\n\nvar calls int\n\nfunc Do(int) error {\n\tcalls++\n\treturn nil\n}\n")
	l.run(1, "", "test").Has("One: data race", "Two goroutines accessed the same memory", "one.go:6 in Do")
	l.run(0, "", "report").Has("0 of 2 solved", "Two goroutines accessed the same memory")
	l.run(0, "", "list").Excludes("done")
}

// A learner-written test runs in a subprocess, and its data races must be reported too.
func TestLearner_DataRaceInOwnTestFails(t *testing.T) {
	variation(t)
	l := workshop(t)
	skipWithoutDetector(t)
	fixture.Write(t, l.root, "exercises_test/chapter9/01_one/one_test.go", `package one_test

import (
	"testing"

	one "github.com/protocluster/workshop/chapters/chapter9/01_one"
	"github.com/protocluster/workshop/exercises_test/internal/judge"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func TestMain(m *testing.M) { judge.Main(m, []judge.Subject{{Name: "right", Test: one.TestIt}}) }

func TestDo_RejectsNegative(t *testing.T) {
	b := judge.Bench{T: t, Story: story.Begin(t, "It passes."), Exercise: "9.1", What: "a thing"}
	b.Accepts("right", story.Failure{Happened: "It is.", Lesson: "Is it?"})
}
`)
	l.run(0, "", "author", "stubs", "-compatible", "9.1") // updates the test checksums
	fixture.Write(t, l.root, one, `package one

import (
	"sync"
	"testing"
)

func TestIt(*testing.T) {
	var callers sync.WaitGroup
	calls := 0
	for range 8 {
		callers.Go(func() { calls++ })
	}
	callers.Wait()
}
`)
	l.run(1, "", "test").Has("One: data race", "Two goroutines accessed the same memory", "one.go:12 in TestIt.func1")
	l.run(0, "", "list").Excludes("done")
}

// A crash of the race detector itself is retried, and is never reported as the learner's failure.
func TestRace_DetectorCrashIsRetried(t *testing.T) {
	variation(t)
	skipWithoutDetector(t)
	l := workshop(t)
	l.solve()
	crashWhen := func(condition, message string) {
		fixture.Write(t, l.root, "chapters/chapter9/01_one/crash.go", "//go:build race\n\npackage one\n\nimport \"os\"\n\n"+
			"func init() {\n\tif "+condition+" {\n\t\tprintln(`"+message+"`)\n\t\tos.Exit(66)\n\t}\n}\n")
	}
	crashWhen(`os.Mkdir("crashed", 0o700) == nil`, "ThreadSanitizer: CHECK failed: tsan_rtl.cpp:346")
	l.run(0, "", "test", "-race", "9.1").Has("all 1 tests pass").Excludes("Not checked")
	crashWhen("true", "SIGSEGV: segmentation violation\n\ngoroutine 0 gp=0x1 m=4 mp=0x2 [idle]:")
	l.run(0, "", "test", "9.1").Has("all 1 tests pass", "Not checked for data races: the race detector crashed")
}
