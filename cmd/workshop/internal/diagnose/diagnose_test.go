package diagnose_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/internal/soak"
)

// row is an exercise whose code ends the test run in a particular way.
type row struct {
	name     string
	code     string // source of the learner's package p
	extra    string // a second file in that package
	want     diagnose.Kind
	contains []string // expected substrings of the explanation and the locations
}

// aName is a placeholder for the exercise's name in row.contains.
const aName = "NAME"

const good = "func F() int { return 1 }\n"

// advised begins a program whose tests allow a mutex to be held during a wait.
const advised = "import (\n\t\"sync\"\n\t\"time\"\n)\n\nvar mu sync.Mutex\n\n"

func rows() []row {
	return []row{
		{name: "good", code: good},
		{name: "does not compile", code: "func F() int {\n\treturn x\n}\n", want: diagnose.Compile, contains: []string{"p.go does not compile. See line 4", "chapters/chapter9/02_p/p.go:4: undefined: x"}},
		{name: "unused todo import", code: "import \"github.com/protocluster/workshop/chapters/todo\"\n\nfunc F() int { return 0 }\n", want: diagnose.Compile, contains: []string{"Delete line 3 of p.go", "Only the stub needed that import"}},
		{name: "edition", code: "import state \"strings\"\n\nvar _ = state.Edition2026.Durable()\n\n" + good, want: diagnose.Compile, contains: []string{"In line 5 of p.go, replace Edition2026.Durable with Durable"}},
		{name: "syntax error", code: "func F( {\n", want: diagnose.Compile, contains: []string{"p.go does not compile. See line 3"}},
		{name: "missing import", code: "import _ \"github.com/protocluster/workshop/nowhere\"\n\n" + good, want: diagnose.Compile, contains: []string{"imports github.com/protocluster/workshop/nowhere, which was not found", "already in go.mod"}},
		{name: "renamed", code: "func G() int { return 1 }\n", want: diagnose.Signature, contains: []string{"The tests use p.F, which your code no longer declares", "go tool workshop diff"}},
		{name: "changed parameters", code: "func F(n int) int { return n }\n", want: diagnose.Signature, contains: []string{"Keep the parameters and results", "not enough arguments"}},
		{name: "deleted", want: diagnose.Deleted, contains: []string{"has no Go files. Run \"go tool workshop reset " + aName + "\" to restore"}},
		{name: "file from another package", code: good, extra: "package main\n", want: diagnose.Stray, contains: []string{"extra.go declares package main, but files in that directory must be in package p"}},
		{name: "backup copy", code: good, extra: "package p\n\n" + good, want: diagnose.Compile, contains: []string{"p.go and extra.go declare the same name."}},
		{name: "a panic", code: "func F() int {\n\tvar m map[int]int\n\tm[1] = 1\n\treturn 1\n}\n", want: diagnose.Panic, contains: []string{"assignment to entry in nil map.", "p.go:5 in F"}},
		{name: "infinite loop", code: "func F() int {\n\tfor n := 0; ; n++ {\n\t\tif n < 0 {\n\t\t\treturn 1\n\t\t}\n\t\tn = 0\n\t}\n}\n", want: diagnose.Hang, contains: []string{"was still running", "in F"}},
		{name: "mutex locked twice", code: "import \"sync\"\n\nvar mu sync.Mutex\n\nfunc F() int {\n\tmu.Lock()\n\tmu.Lock()\n\treturn 1\n}\n", want: diagnose.Deadlock, contains: []string{"waiting for a mutex", "F already holds a mutex", "p.go:9 in F"}},
		{name: "mutex left locked", code: "import \"sync\"\n\nvar mu sync.Mutex\n\nfunc g() {\n\tmu.Lock()\n}\n\nfunc F() int {\n\tvar w sync.WaitGroup\n\tfor range 50 {\n\t\tw.Go(g)\n\t}\n\tw.Wait()\n\treturn 1\n}\n", want: diagnose.Deadlock, contains: []string{"g is waiting for a mutex at p.go:8", "Check g, which can return at p.go:9 with mu locked"}},
		{name: "send with a mutex held", code: "import \"sync\"\n\nvar mu sync.Mutex\n\nfunc F() int {\n\tmu.Lock()\n\tdefer mu.Unlock()\n\tgo func() {\n\t\tmu.Lock()\n\t\tdefer mu.Unlock()\n\t}()\n\tmake(chan int) <- 1\n\treturn 1\n}\n", want: diagnose.Deadlock, contains: []string{"F is waiting to send on a channel at p.go:14, and nothing is receiving from it. It holds a mutex", "buffer has room"}},
		{name: "wait with a mutex held", code: advised + "func F() int {\n\tgo slow()\n\tslow()\n\treturn 1\n}\n\nfunc slow() {\n\tmu.Lock()\n\tdefer mu.Unlock()\n\t<-time.After(time.Second)\n}\n", want: diagnose.Stalled, contains: []string{"slow is waiting to receive", "It holds a mutex meanwhile", "Use a channel."}},
		{name: "real deadlock despite advice", code: advised + "func F() int {\n\t_ = time.Now()\n\tmu.Lock()\n\tmu.Lock()\n\treturn 1\n}\n", want: diagnose.Deadlock, contains: []string{"F already holds a mutex"}},
		{name: "send without a receiver", code: "func F() int {\n\tmake(chan int) <- 1\n\treturn 1\n}\n", want: diagnose.Deadlock, contains: []string{"F is waiting to send on a channel at p.go:4, and nothing is receiving"}},
		{name: "waits for a loop", code: "func F() int {\n\tc := make(chan int)\n\tgo func() {\n\t\tfor {\n\t\t}\n\t}()\n\treturn <-c\n}\n", want: diagnose.Hang, contains: []string{"was still running", "in F.func1"}},
		{name: "deadlock in a bubble", code: "func F() int {\n\t<-make(chan int)\n\treturn 1\n}\n", want: diagnose.Deadlock, contains: []string{"All goroutines are blocked"}},
		{name: "goroutine leak", code: "func F() int {\n\tgo func() { <-make(chan int) }()\n\treturn 1\n}\n", want: diagnose.Leak, contains: []string{"still blocked when the test ended", "p.go:4 in F"}},
		{name: "concurrent map writes", code: "import \"sync\"\n\nfunc F() int {\n\tm := map[int]int{}\n\tvar w sync.WaitGroup\n\tfor range 2 {\n\t\tw.Go(func() {\n\t\t\tfor n := 0; ; n++ {\n\t\t\t\tm[n%7] = n\n\t\t\t}\n\t\t})\n\t}\n\tw.Wait()\n\treturn 1\n}\n", want: diagnose.Race, contains: []string{"the same map concurrently", "p.go:11 in F.func1"}},
		{name: "recursion", code: "import \"runtime/debug\"\n\nfunc init() { debug.SetMaxStack(1 << 20) }\n\nfunc F() int { return F() + 1 }\n", want: diagnose.Panic, contains: []string{"stack overflowed", "p.go:7 in F"}},
		{name: "early exit", code: "import \"os\"\n\nfunc F() int {\n\tos.Exit(3)\n\treturn 1\n}\n", want: diagnose.Exit, contains: []string{"os.Exit"}},
		{name: "ordinary failure", code: "func F() int { return 2 }\n"},
	}
}

const tests = `package p_test

import (
	"testing"
	"testing/synctest"

	p "github.com/protocluster/workshop/chapters/chapter9/%[1]s"
	"github.com/protocluster/workshop/exercises_test/internal/hang"
)

func TestF(t *testing.T) {
	check := func(t *testing.T) {
		if got := p.F(); got != 1 {
			t.Errorf("F = %%d, want 1", got)
		}
	}
	if %[3]v {
		hang.Advise("Use a channel.")
	}
	if %[2]v {
		synctest.Test(t, check)
		return
	}
	check(t)
}
`

// workshop creates a module with one exercise for each row.
func workshop(t *testing.T, rows []row) *course.Course {
	t.Helper()
	files := map[string]string{}
	var exercises []fixture.Exercise
	for i, r := range rows {
		dir := fmt.Sprintf("%02d_p", i+1)
		exercises = append(exercises, fixture.Exercise{ID: fmt.Sprint("9.", i+1), Dir: dir, Title: r.name, Objective: "o", Minutes: 1, Level: "core", Tests: []string{"TestF"}})
		if r.code != "" {
			files["chapters/chapter9/"+dir+"/p.go"] = "package p\n\n" + r.code
		}
		if r.extra != "" {
			files["chapters/chapter9/"+dir+"/extra.go"] = r.extra
		}
		inBubble := r.want == diagnose.Deadlock || r.want == diagnose.Stalled || r.want == diagnose.Leak
		files["exercises_test/chapter9/"+dir+"/p_test.go"] = fmt.Sprintf(tests, dir, inBubble, strings.HasPrefix(r.code, advised))
	}
	c, err := course.Load(fixture.Workshop(t, exercises, files))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// All rows run in a single go test invocation, which also shows that one broken exercise
// does not affect the others.
func TestOf_DiagnosesAbnormalResults(t *testing.T) {
	if !soak.Long() {
		t.Skip("compiles many small programs")
	}
	rows := rows()
	c := workshop(t, rows)
	results, err := suite.Run(t.Context(), c.Root, c.Exercises(), suite.Options{Timeout: 2 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	for i, r := range rows {
		t.Run(r.name, func(t *testing.T) {
			v := diagnose.Of(results[i])
			if r.want == "" {
				if v != nil {
					t.Errorf("diagnosis = %+v, want none", v)
				}
				if solved := results[i].Solved(); solved != (r.code == good) {
					t.Errorf("solved = %v: %+v", solved, results[i])
				}
				return
			}
			if v == nil || v.Kind != r.want {
				t.Fatalf("diagnosis = %+v, want %s, for output\n%v\n%v\n%v", v, r.want, results[i].Build, results[i].Output, output(results[i]))
			}
			text := v.Message + "\n" + strings.Join(v.Where, "\n")
			for _, want := range r.contains {
				want = strings.ReplaceAll(want, aName, results[i].Exercise.Name())
				if !strings.Contains(text, want) {
					t.Errorf("diagnosis does not contain %q:\n%s", want, text)
				}
			}
			if len(v.Where) > 3 || results[i].Solved() {
				t.Errorf("%d locations, solved %v", len(v.Where), results[i].Solved())
			}
		})
	}
}

func output(r *suite.Result) string {
	var b strings.Builder
	for _, test := range r.Tests {
		fmt.Fprintln(&b, test.Name, test.Ended, strings.Join(test.Output, "\n"))
	}
	return b.String()
}

// race is canned race detector output, because the detector is not available on every
// machine.
const race = `==================
WARNING: DATA RACE
Write at 0x00c000123456 by goroutine 12:
  runtime.mapassign_faststr()
      /usr/local/go/src/internal/runtime/maps/runtime_faststr.go:263 +0x0
  github.com/protocluster/workshop/chapters/chapter9/01_p.(*Registry).Register()
      C:/course/chapters/chapter9/01_p/kinds.go:52 +0x2b0
  github.com/protocluster/workshop/chapters/chapter9/01_p.register()
      C:/course/chapters/chapter9/01_p/kinds.go:20 +0x2b0
  github.com/protocluster/workshop/chapters/chapter9/01_p.Start()
      C:/course/chapters/chapter9/01_p/kinds.go:10 +0x2b0
Previous read at 0x00c000123456 by goroutine 11:
  github.com/protocluster/workshop/chapters/chapter9/01_p.(*Registry).Kinds()
      C:/course/chapters/chapter9/01_p/kinds.go:71 +0x1d0
Goroutine 12 (running) created at:
  github.com/protocluster/workshop/exercises_test/chapter9/01_p_test.TestF()
      C:/course/exercises_test/chapter9/01_p/p_test.go:9 +0x1d0`

func TestOf_RaceListsBothLocations(t *testing.T) {
	c := workshop(t, []row{{name: "p", code: good}})
	r := &suite.Result{Exercise: c.Exercises()[0], Ended: suite.Failed,
		Tests: []*suite.Test{{Name: "TestF", Ended: suite.Failed, Output: strings.Split(race, "\n")}}}
	v := diagnose.Of(r)
	if v == nil || v.Kind != diagnose.Race || strings.Join(v.Where, ", ") != "write at kinds.go:52 in (*Registry).Register, read at kinds.go:71 in (*Registry).Kinds" {
		t.Errorf("diagnosis = %+v", v)
	}
}

func TestOf_BrokenProvidedCode(t *testing.T) {
	c := workshop(t, []row{{name: "p", code: good}})
	e := c.Exercises()[0]
	r := &suite.Result{Exercise: e, Ended: suite.Broken, Build: []string{"# x", "pkg/protocluster/cluster/view.go:116:1: syntax error: x"}}
	if v := diagnose.Of(r); v == nil || v.Kind != diagnose.Untested || !strings.Contains(v.Message, "git checkout pkg/protocluster/cluster/view.go") {
		t.Errorf("diagnosis = %+v, want one about view.go", v)
	}
	if err := os.RemoveAll(e.Path(e.TestDir())); err != nil {
		t.Fatal(err)
	}
	r.Build = []string{"# ./exercises_test/chapter9/01_p", "no Go files in /x/exercises_test/chapter9/01_p"}
	if v := diagnose.Of(r); v == nil || v.Kind != diagnose.Untested || !strings.Contains(v.Message, "are missing. Run \"git checkout "+e.TestDir()) {
		t.Errorf("diagnosis = %+v, want one about missing tests", v)
	}
}

// None of these files breaks a build, so the diagnosis must not blame them.
func TestOf_IgnoresValidExtraFiles(t *testing.T) {
	for name, other := range map[string]struct{ level, file, text string }{
		"lab whose package name differs from its directory": {"lab", "assembled.go", "package assembled\n"},
		"external test package":                             {"core", "own_test.go", "package p_test\n"},
		"program excluded by a build constraint":            {"core", "try.go", "//go:build ignore\n\npackage main\n"},
	} {
		t.Run(name, func(t *testing.T) {
			const dir = "chapters/chapter9/01_p"
			c, err := course.Load(fixture.Workshop(t, []fixture.Exercise{
				{ID: "9.1", Dir: "01_p", Title: "p", Objective: "o", Minutes: 1, Level: other.level, Tests: []string{"TestF"}},
			}, map[string]string{dir + "/" + other.file: other.text, "exercises_test/chapter9/01_p/p_test.go": "package p_test\n"}))
			if err != nil {
				t.Fatal(err)
			}
			r := &suite.Result{Exercise: c.Exercises()[0], Ended: suite.Broken, Build: []string{"# x", dir + "/p.go:4:9: undefined: x"}}
			if v := diagnose.Of(r); v == nil || v.Kind != diagnose.Compile || !strings.Contains(v.Message, "p.go does not compile. See line 4") {
				t.Errorf("diagnosis = %+v, want one about line 4 of p.go", v)
			}
		})
	}
}

// The compiler's error for a missing import does not include the import path.
func TestOf_MissingImport(t *testing.T) {
	c := workshop(t, []row{{name: "p", code: good}})
	e := c.Exercises()[0]
	const path = "github.com/protocluster/workshop/pkg/protocluster/actor"
	fixture.Write(t, c.Root, e.SolutionDir()+"/p.go", "package p\n\nimport \""+path+"\"\n\nvar _ actor.PID\n")
	for name, want := range map[string]string{
		"actor": `p.go does not compile: line 4 uses actor, which is undefined. If you mean the package, add import "` + path + `".`,
		"actr":  "p.go does not compile. See line 4.",
	} {
		r := &suite.Result{Exercise: e, Ended: suite.Broken, Build: []string{"# x", e.LearnerDir() + "/p.go:4:9: undefined: " + name}}
		if v := diagnose.Of(r); v == nil || v.Kind != diagnose.Compile || v.Message != want {
			t.Errorf("diagnosis = %+v, want %s", v, want)
		}
	}
}

func TestOf_NamesTheEditForAnEdition(t *testing.T) {
	e := workshop(t, []row{{name: "p", code: good}}).Exercises()[0]
	const want = "In line 4 of p.go, replace Edition2026.Durable with Durable, which now has the same defaults."
	for _, name := range []string{"state.Edition2026", "alias.Edition2026", "Edition2026"} {
		r := &suite.Result{Exercise: e, Ended: suite.Broken, Build: []string{"# x", e.LearnerDir() + "/p.go:4:9: undefined: " + name}}
		if v := diagnose.Of(r); v == nil || v.Kind != diagnose.Compile || v.Message != want {
			t.Errorf("diagnosis for %s = %+v, want %s", name, v, want)
		}
	}
}

func TestOf_TimeoutInRecursion(t *testing.T) {
	c := workshop(t, []row{{name: "p", code: good}})
	lines := []string{"panic: test hung: busy for 20s", "goroutine 7 [copystack]:"}
	for range 50 {
		lines = append(lines, "github.com/protocluster/workshop/chapters/chapter9/01_p.F(...)", "\t/w/chapters/chapter9/01_p/p.go:3 +0xf")
	}
	r := &suite.Result{Exercise: c.Exercises()[0], Ended: suite.Failed,
		Tests: []*suite.Test{{Name: "TestF", Ended: suite.Unfinished, Output: lines}}}
	if v := diagnose.Of(r); v == nil || v.Kind != diagnose.Hang || !strings.Contains(v.Message, "deep in a recursion") {
		t.Errorf("diagnosis = %+v, want one about recursion", v)
	}
}

func TestOf_ManyWaitersAreNotRecursion(t *testing.T) {
	c := workshop(t, []row{{name: "p", code: good}})
	lines := []string{"panic: test hung: blocked for 20s"}
	for n := range 100 {
		lines = append(lines, fmt.Sprintf("goroutine %d [sync.Mutex.Lock]:", n),
			"github.com/protocluster/workshop/chapters/chapter9/01_p.F(...)", "\t/w/chapters/chapter9/01_p/p.go:3 +0xf")
	}
	r := &suite.Result{Exercise: c.Exercises()[0], Ended: suite.Failed,
		Tests: []*suite.Test{{Name: "TestF", Ended: suite.Unfinished, Output: lines}}}
	if v := diagnose.Of(r); v == nil || v.Kind != diagnose.Deadlock || !strings.Contains(v.Message, "waiting for a mutex") {
		t.Errorf("diagnosis = %+v, want one about a mutex", v)
	}
}

// Each of these dumps has several possible causes, so the diagnosis states only what happened and where.
func TestOf_DoesNotGuess(t *testing.T) {
	e := workshop(t, []row{{name: "p", code: good}}).Exercises()[0]
	const (
		running = "\ngoroutine 7 [running]:"
		mine    = "\ngithub.com/protocluster/workshop/chapters/chapter9/01_p.F.func1()\n\t/w/chapters/chapter9/01_p/p.go:3 +0xf"
		library = "\ngithub.com/protocluster/workshop/pkg/protocluster/actor.(*System).run(0x1)\n\t/w/system.go:9 +0xf"
		idle    = "\ngoroutine 8 [chan receive]:" + mine
	)
	for _, test := range []struct{ dump, want string }{
		{"panic: send on closed channel" + running + mine, "Your code panicked: send on closed channel. [p.go:3 in F.func1]"},
		{"panic: invalid argument to N" + running + mine, "Your code panicked: invalid argument to N. [p.go:3 in F.func1]"},
		{"fatal error: out of memory" + running + mine, "Your code panicked: out of memory. [p.go:3 in F.func1]"},
		{"panic: oops" + running + library + idle,
			"The test panicked: oops. None of your functions was on the stack. [system.go:9 in actor.(*System).run]"},
		{"panic: oops" + running + library + "\ngoroutine 8 [chan receive] {job: a}:" + mine,
			"The test panicked: oops. None of your functions was on the stack. [system.go:9 in actor.(*System).run]"},
		{"panic: deadlock: main bubble goroutine has exited\ngoroutine 9 [select (durable), synctest bubble 1]:" + library + idle,
			"An actor system was still running when the test ended. None of the remaining goroutines is in your code. " +
				"Check that you stop or close everything that you start, including when you return an error. []"},
		{"WARNING: DATA RACE\nRead at 0x1 by goroutine 1:" + mine + "\nPrevious write at 0x1 by goroutine 2:" + mine,
			"Two goroutines accessed the same memory, and nothing ordered one access before the other. " +
				"[read at p.go:3 in F.func1 write at p.go:3 in F.func1]"},
	} {
		v := diagnoseDump(e, test.dump)
		if got := fmt.Sprint(v.Message, " ", v.Where); got != test.want {
			t.Errorf("diagnosis = %s\nwant        %s", got, test.want)
		}
	}
}

// call formats a stack frame. The function is relative to the module.
func call(function, place string) string {
	return "\ngithub.com/protocluster/workshop/" + function + "()\n\t" + place + " +0xf"
}

func diagnoseDump(e *course.Exercise, dump string) *diagnose.Diagnosis {
	failed := &suite.Test{Name: "TestF", Ended: suite.Failed, Output: strings.Split(dump, "\n")}
	return diagnose.Of(&suite.Result{Exercise: e, Ended: suite.Failed, Tests: []*suite.Test{failed}})
}

const leaked = "panic: deadlock: main bubble goroutine has exited\ngoroutine 9 [select (durable), synctest bubble 1]:"

// The compiler names a closure after the function into which it was inlined.
func TestOf_LocatesInlinedCodeByItsFile(t *testing.T) {
	e := workshop(t, []row{{name: "p", code: good}}).Exercises()[0]
	const dir, own = "chapters/chapter9/01_p", "/my work/chapters/chapter9/01_p/p.go:3"
	const types = "[go.shape.map[string]example.com/a/b.Kind,go.shape.string]"
	for stack, want := range map[string]string{
		call(dir+".F.Keys"+types+".func1", "/go/src/maps/iter.go:27") + call(dir+".F", own): "p.go:3 in F",
		call("exercises_test/chapter9/01_p_test.TestF.New.func1", own):                      "p.go:3 in TestF.New.func1",
		call(dir+".(*set"+types+").add", own):                                               "p.go:3 in (*set).add",
	} {
		for _, crash := range []string{
			"WARNING: DATA RACE\nRead at 0x1 by goroutine 1:",
			"fatal error: concurrent map writes\ngoroutine 7 [running]:",
			"panic: test hung: busy for 20s\ngoroutine 7 [runnable]:",
			leaked,
		} {
			if got := diagnoseDump(e, crash+stack).Where; len(got) != 1 || !strings.HasSuffix(got[0], want) {
				t.Errorf("locations = %q, want only %q, for\n%s", got, want, crash+stack)
			}
		}
	}
}

func TestOf_NamesWhatWasLeftRunning(t *testing.T) {
	e := workshop(t, []row{{name: "p", code: good}}).Exercises()[0]
	worker := call("pkg/protocluster/actor/internal/dispatch.(*worker).serve", "/w/worker.go:1")
	link := call("pkg/protocluster/remote/internal/link.run", "/w/link.go:1")
	for stack, want := range map[string]string{
		worker:        "An actor system was",
		worker + link: "A node was",
		worker + link + call("pkg/protocluster/cluster.run", "/w/node.go:1"): "A cluster node was",
		call("exercises_test/chapter9/01_p_test.wait", "/w/p_test.go:1"):     "Goroutines were still blocked",
	} {
		if got := diagnoseDump(e, leaked+stack).Message; !strings.HasPrefix(got, want) {
			t.Errorf("message = %q, want it to start with %q", got, want)
		}
	}
}

func TestOf_LeakQuotesTheLessonsRule(t *testing.T) {
	e := workshop(t, []row{{name: "p", code: good}}).Exercises()[0]
	lesson := "# P\n\n### No lasting goroutines\n\n`P` has no `Close`.\nDon't leave one running.\n\n### Next\n\nMore.\n"
	if err := os.WriteFile(e.Path(e.Page()), []byte(lesson), 0o600); err != nil {
		t.Fatal(err)
	}

	const rule = `The lesson says: "P has no Close. Don't leave one running." `
	loop := call("chapters/chapter9/01_p.New.func1", "/w/chapters/chapter9/01_p/p.go:3")
	worker := call("pkg/protocluster/actor/internal/dispatch.(*worker).serve", "/w/worker.go:1")
	for stack, want := range map[string]string{
		loop:   rule + "A goroutine was still blocked when the test ended:",
		worker: rule + "An actor system was still running when the test ended. None of the remaining goroutines is in your code.",
	} {
		if got := diagnoseDump(e, leaked+stack).Message; got != want {
			t.Errorf("message = %q, want %q", got, want)
		}
	}
}

func TestOf_RaceNamesTheTestThatRaced(t *testing.T) {
	e := workshop(t, []row{{name: "p", code: good}}).Exercises()[0]
	tests := []*suite.Test{{Name: "TestF", Ended: suite.Failed, Output: strings.Split(race, "\n")}, {Name: "TestG", Ended: suite.Failed}}
	if v := diagnose.Of(&suite.Result{Exercise: e, Ended: suite.Failed, Tests: tests}); v.In != tests[0] {
		t.Errorf("the race happened in %s, want TestF", v.In.Name)
	}
}
