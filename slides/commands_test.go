package slides

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/route"
	"github.com/protocluster/workshop/internal/process/processtest"
)

// A demonstration is one run of a command, and the point that it must make.
type demonstration struct {
	code string // "stubs", "solutions", or an incorrect solution as "EXERCISE MISCONCEPTION"
	want string // a pattern for the output, or for the trace that the command opens
}

// demonstrations lists the commands that a slide or the guide recommends to show something.
var demonstrations = map[string][]demonstration{
	"go tool workshop diff mailbox":       {{"1.3 looks-and-then-sends", `defer m\.mu\.Unlock`}},
	"go tool workshop test actor-system":  {{"stubs", `needs Mailbox`}},
	"go tool workshop test two-processes": {{"stubs", `needs Codec`}},
	"go tool workshop replay 1 spawn":     {{"solutions", `\d different actors have had the name`}},
	"go tool workshop trace -run OneActivationAtATime -seed 9 failover": {
		{"4.6 same-epoch-is-enough", `(?s)n2 would let \S+ act at.*"lane":"n2"[^}]*"text":"paused"`},
		{"4.6 timeout-is-death", `(?s)was active on n2 and on n1.*"lane":"n2"[^}]*"text":"paused"`},
	},
	"go tool workshop trace -run Design4_Breaks adversary": {
		{"solutions", `(?s)is paused.*resumes.*ok 1.*serves at the same time as n2`},
	},
	"go tool workshop replay -run Audit 1 balance": {
		{"solutions", `(?s)no lease: +stale reads +[1-9].*your lease: +stale reads +0, writes rejected by Accept 1, by the token 0\n`},
	},
	"go tool workshop replay 1 live -run Crowd": {
		{"6.7 crashes-are-rare", `paid \$100\.00, but has \$50\.00`},
	},
}

// testedElsewhere lists the other commands, which illustrate no mistake, with what tests them.
var testedElsewhere = map[string][]string{
	".ci/run": {
		"go run ./chapters/chapter1/hello", "go run ./chapters/capstone/lab -code solutions", "make demo", "make images",
		"make slides-pdf", "make slides-test",
	},
	"TestHandler":              {"make slides"},
	"the tests of 2.7 and 3.7": {"go run ./chapters/chapter2/07_system/compare", "go run ./chapters/chapter3/07_processes/pingpong"},
	"make test-docker": {
		"go run ./solutions/capstone",
		"go tool workshop lab up", "go tool workshop lab up -code mine", "go tool workshop lab up -code solutions",
	},
	"the tests of cmd/workshop/internal/wallet": {
		"go tool workshop lab wallet", "go tool workshop lab wallet -code solutions -without version -trace",
	},
	"the tests of cmd/workshop/internal/wholelab": {"go tool workshop lab whole"},
	"the tests of the parts lab": {
		"go tool workshop lab parts", "go tool workshop lab parts failover -without failover",
	},
	"make servers, which builds the same file": {"make consul"},
	"make test-labs": {"go tool workshop lab scratch"},
	"the tests of cmd/workshop": {
		"go tool workshop demo", "go tool workshop hand",
		"go tool workshop hint", "go tool workshop join cedar47 192.168.1.5", "go tool workshop leave", "go tool workshop price",
		"go tool workshop room -agenda cluster-day", "go tool workshop room -new", "go tool workshop room -rehearse 30",
		"go tool workshop start", "go tool workshop start -agenda NAME",
		"go tool workshop start -agenda cluster-day", "go tool workshop watch", "go tool workshop list -all",
		"go tool workshop start -all -agenda cluster-day", "go tool workshop book", "go tool workshop book adversary", "go tool workshop update",
		"go tool workshop catchup balance", "go tool workshop catchup wallet-lab", "go tool workshop catchup holds", "go tool workshop join",
	},
}

func TestCommands_AreAllTested(t *testing.T) {
	// The last alternative finds a command that lacks its backquotes.
	pattern := regexp.MustCompile("(?m)`((?:go|make) [^`]+)`|^((?:go|make) .+)$|(\\bgo (?:run|tool|test) .*)")
	tested := slices.Concat(slices.Collect(maps.Keys(demonstrations)), slices.Concat(slices.Collect(maps.Values(testedElsewhere))...))
	files, _ := filepath.Glob("*.slide") // The pattern is valid.
	used := map[string]bool{}
	for _, file := range append(files, "INSTRUCTOR.md") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range pattern.FindAllStringSubmatch(string(text), -1) {
			command := strings.Join(strings.Fields(m[1]+m[2]+m[3]), " ")
			if used[command] = true; !slices.Contains(tested, command) {
				t.Errorf("%s recommends %q; put it in backquotes, and add it to demonstrations or testedElsewhere", file, command)
			}
		}
	}
	for _, command := range tested {
		if !used[command] {
			t.Errorf("nothing recommends %q any longer; remove it from this file", command)
		}
	}
}

func TestCommands_ShowWhatTheyIllustrate(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	c := newClone(t)
	for _, command := range slices.Sorted(maps.Keys(demonstrations)) {
		args := strings.Fields(strings.TrimPrefix(command, "go tool workshop "))
		for _, d := range demonstrations[command] {
			t.Run(strings.Join(args, " ")+" on "+d.code, func(t *testing.T) {
				c.use(t, d.code)
				if got := c.show(t, args); !regexp.MustCompile(d.want).MatchString(got) {
					t.Errorf("the command shows nothing that matches %s:\n%.4000s", d.want, got)
				}
			})
		}
	}
}

// A clone is a temporary copy of the course, whose exercises a test may overwrite.
type clone struct{ root, program string }

func newClone(t *testing.T) clone {
	t.Helper()
	c := clone{root: t.TempDir(), program: processtest.Build(t, "..", "./cmd/workshop")}
	for _, dir := range []string{"chapters", "cmd", "exercises_test", "internal", "pkg", "solutions"} {
		if err := os.CopyFS(filepath.Join(c.root, dir), os.DirFS(filepath.Join("..", dir))); err != nil {
			t.Fatal(err)
		}
	}
	copyFiles(t, "..", "go.mod", c.root)
	copyFiles(t, "..", "go.sum", c.root)
	return c
}

// use replaces the learner's code, and erases the learner's progress.
func (c clone) use(t *testing.T, code string) {
	t.Helper()
	if err := os.RemoveAll(filepath.Join(c.root, ".workshop")); err != nil {
		t.Fatal(err)
	}
	id, misconception, incorrect := strings.Cut(code, " ")
	if incorrect {
		if out, ok := c.run(t, "author", "expand", id, misconception); !ok {
			t.Fatal(out)
		}
	}
	from, pattern := filepath.Join(c.root, "solutions"), "*.go"
	if code == "stubs" {
		from, pattern = filepath.Join(c.root, "exercises_test", "testdata", "stubs"), "*.go.txt"
	}
	for _, chapter := range course(t).Chapters {
		for _, e := range chapter.Exercises {
			dir := filepath.Join(chapter.Dir, cmp.Or(chapter.Project, e.Dir))
			copyFiles(t, filepath.Join(from, dir), pattern, filepath.Join(c.root, "chapters", dir))
		}
		if i := slices.IndexFunc(chapter.Exercises, func(e *route.Exercise) bool { return e.ID == id }); i >= 0 {
			dir := chapter.Exercises[i].Dir
			copyFiles(t, filepath.Join(c.root, "exercises_test", "testdata", "wrong", chapter.Dir, dir, misconception), pattern,
				filepath.Join(c.root, "chapters", chapter.Dir, cmp.Or(chapter.Project, dir)))
		}
	}
}

// show returns the output of a command, or the data of the trace that it would open.
func (c clone) show(t *testing.T, args []string) string {
	t.Helper()
	if args[0] != "trace" {
		out, _ := c.run(t, args...) // A command that shows a mistake fails.
		return out
	}
	out, _ := c.run(t, append(slices.Clip(args), "-open=false", "-compare=false")...)
	page, err := os.ReadFile(regexp.MustCompile(`(?m)^.*\.html$`).FindString(out))
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(regexp.MustCompile(`<script id="trace".*`).Find(page))
}

// run runs go tool workshop, and reports whether it succeeded.
func (c clone) run(t *testing.T, args ...string) (output string, ok bool) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), c.program, args...)
	cmd.Dir, cmd.Stdin = c.root, strings.NewReader("y\n")                      // diff asks before it shows a solution
	cmd.Env = append(cmd.Environ(), "GOFLAGS=-trimpath "+os.Getenv("GOFLAGS")) // lets all clones share the build cache
	out, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		t.Fatal(err)
	}
	return string(out), err == nil
}

// copyFiles copies the files in from that match pattern, except tests. It drops the extension .txt.
func copyFiles(t *testing.T, from, pattern, to string) {
	t.Helper()
	names, _ := fs.Glob(os.DirFS(from), pattern) // The patterns are valid.
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		text, err := os.ReadFile(filepath.Join(from, name))
		if err != nil {
			t.Fatal(err)
		}
		write(t, filepath.Join(to, strings.TrimSuffix(name, ".txt")), string(text))
	}
}
