package wallet_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/trace"
)

// A row is some code, and the outcomes of the five scenarios as [outcome] formats them.
type row struct {
	name string
	code code
	want []string
}

var allOK = []string{"ok", "ok", "ok", "ok", "ok"}

// table has a row for each repair, which turns one more line green.
var table = []row{
	{
		"the stubs", code{"4.15": stub, "4.16": stub, "4.17": stub},
		[]string{"lost 4.16/1", "lost 4.16/1, doubled 4.16/2", "lost 4.16/1", "lost 4.16/1, stale 4.17", "lost 4.16/1, stale 4.15 4.17"},
	},
	{
		"saves", code{"4.15": stub, "4.16": edit(versionCheck, "return true", "if slices", "if false && slices"), "4.17": stub},
		[]string{"ok", "doubled 4.16/2", "lost 4.16/3", "stale 4.17", "stale 4.15 4.17"},
	},
	{
		"and remembers IDs", code{"4.15": stub, "4.16": edit(versionCheck, "return true"), "4.17": stub},
		[]string{"ok", "ok", "lost 4.16/3", "stale 4.17", "stale 4.15 4.17"},
	},
	{"and checks the version", code{"4.15": stub, "4.17": stub}, []string{"ok", "ok", "ok", "stale 4.17", "stale 4.15 4.17"}},
	{"and has a lease, counted from the answer", code{"4.15": stub}, []string{"ok", "ok", "ok", "ok", "stale 4.15"}},
	{"counted from the request", code{}, allOK},
}

const versionCheck = "return next.Version == stored.Version+1"

func TestTable_FirstAndLastRowsOnTheFake(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles exercises, which a learner may have changed")
	}
	checkRows(t, labproc.Fake, table[0], table[len(table)-1])
}

// labs limits the labs that run at once, because each has 17 processes.
var labs = make(chan struct{}, 2)

func parallel(t *testing.T) {
	t.Parallel()
	labs <- struct{}{}
	t.Cleanup(func() { <-labs })
}

func checkRows(t *testing.T, source labproc.Source, rows ...row) {
	t.Helper()
	for _, r := range rows {
		t.Run(r.name, func(t *testing.T) {
			parallel(t)
			check(t, build(t, r.code), wallet.Options{Consul: source, Scenarios: wallet.Scenarios}, r.want...)
		})
	}
}

// check runs the lab, and checks the outcomes and their traces. It repeats only the scenarios that weren't judged.
func check(t *testing.T, programs wholelab.Programs, o wallet.Options, want ...string) []wallet.Result {
	t.Helper()
	o.TraceDir = t.TempDir()
	results := run(t, programs, o)
	var got []string
	for i, r := range results {
		if r.Unjudged != "" {
			t.Logf("repeating %s: %s", r.Scenario, r.Unjudged)
			o.Scenarios = []wallet.Scenario{r.Scenario}
			r = run(t, programs, o)[0]
			results[i] = r
		}
		got = append(got, outcome(r))
		if os.Getenv(trace.DirVariable) == "" {
			page, err := trace.ReadFile(r.Trace)
			require.NoError(t, err)
			assert.Equal(t, r.Outcome() == labproc.Failed, page.Failure != nil, "the trace of %s has a failure", r.Scenario)
			assert.NotEmpty(t, page.Events)
		}
	}
	require.Equal(t, want, got, "%+v", results)
	return results
}

func run(t *testing.T, programs wholelab.Programs, o wallet.Options) []wallet.Result {
	t.Helper()
	lab, err := programs.StartWallet(t.Context(), o)
	require.NoError(t, err)
	defer lab.Close()
	require.Equal(t, o.Consul, lab.Server.Source)
	results, err := lab.Next(t.Context())
	require.NoError(t, err)
	return results
}

// outcome lists r's harms, each with the exercises and rounds that repair it.
func outcome(r wallet.Result) string {
	if r.Outcome().Passes() {
		return "ok"
	}
	var harms []string
	for _, f := range r.Findings {
		text := string(f.Harm)
		for _, task := range f.Tasks {
			text += strings.TrimSuffix(fmt.Sprint(" ", task.Exercise, "/", task.Round), "/0")
		}
		harms = append(harms, text)
	}
	return strings.Join(harms, ", ") + r.Unjudged
}

// code maps exercises to what replaces their reference solutions.
type code map[string]choice

type choice func(*testing.T, *variant.Plan, *course.Exercise) error

func stub(_ *testing.T, p *variant.Plan, e *course.Exercise) error { return p.Stub(e) }

// edit chooses the reference solution, with pairs of old and new text replaced.
func edit(pairs ...string) choice {
	return func(t *testing.T, p *variant.Plan, e *course.Exercise) error {
		name := e.Package() + ".go"
		text, err := os.ReadFile(e.Path(e.SolutionDir(), name))
		require.NoError(t, err)
		for pair := range slices.Chunk(pairs, 2) {
			require.Contains(t, string(text), pair[0])
		}
		file := filepath.Join(t.TempDir(), name)
		p.File(e, name, file)
		return os.WriteFile(file, []byte(strings.NewReplacer(pairs...).Replace(string(text))), 0o600)
	}
}

func exercise(t *testing.T, id string) *course.Exercise {
	t.Helper()
	root, err := filepath.Abs("../../../..")
	require.NoError(t, err)
	c, err := course.Load(root)
	require.NoError(t, err)
	e, err := c.Exercise(id)
	require.NoError(t, err)
	return e
}

func build(t *testing.T, c code) wholelab.Programs {
	t.Helper()
	var plan variant.Plan
	for _, id := range wallet.Exercises {
		e := exercise(t, id)
		require.NoError(t, plan.Solution(e))
		if choose := c[id]; choose != nil {
			require.NoError(t, choose(t, &plan, e))
		}
	}
	overlay, err := plan.Write(t.TempDir())
	require.NoError(t, err)
	root := exercise(t, wallet.WalletExercise).Path()
	// A cached result of go test depends only on the files that the test itself has looked at.
	for _, dir := range []string{"../wholelab/director", "member", root + "/internal/labmember", root + "/chapters/chapter4/walletlab"} {
		_, err := os.ReadDir(dir)
		require.NoError(t, err)
	}
	programs := wholelab.Programs(t.TempDir())
	require.NoError(t, programs.BuildWallet(t.Context(), nil, root, overlay))
	return programs
}
