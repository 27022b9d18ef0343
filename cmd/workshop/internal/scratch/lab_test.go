package scratch_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/internal/soak"
)

const reference = "solutions/chapter4/18_scratch"

// A member is one of the solutions, with some edits.
type member struct {
	name     string
	program  string   // a directory below the reference; "" for the reference itself
	edits    []string // pairs of old and new text
	stage    int      // that it fails; 0 if it is correct
	summary  string   // a part of the summary of its first failure
	scenario string   // that must be among those that fail, if it matters
}

var (
	referenceMember = member{name: "reference"}
	blindWrite      = member{
		name: "blind write", program: "stage1", stage: 1, summary: "lost",
		edits: []string{"swapped, _, err := w.consul.KV().CAS", "swapped := true; _, err = w.consul.KV().Put"},
	}
)

func root(t *testing.T) string {
	t.Helper()
	dir, err := filepath.Abs("../../../..")
	require.NoError(t, err)
	return dir
}

// build compiles m, and returns its executable.
func (m member) build(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("runs the go command")
	}
	dir, source := t.TempDir(), filepath.Join(root(t), reference, m.program)
	files, err := filepath.Glob(filepath.Join(source, "*.go"))
	require.NoError(t, err)
	overlay, applied := map[string]string{}, 0
	for _, file := range files {
		data, err := os.ReadFile(file)
		require.NoError(t, err)
		text := string(data)
		for edit := range slices.Chunk(m.edits, 2) {
			if strings.Contains(text, edit[0]) {
				text, applied = strings.Replace(text, edit[0], edit[1], 1), applied+1
			}
		}
		overlay[file] = filepath.Join(dir, filepath.Base(file))
		require.NoError(t, os.WriteFile(overlay[file], []byte(text), 0o600))
	}
	require.Equal(t, len(m.edits)/2, applied, "each edit must apply to one file")
	data, err := json.Marshal(map[string]map[string]string{"Replace": overlay})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "overlay.json"), data, 0o600))
	require.NoError(t, labproc.Build(t.Context(), nil, root(t), filepath.Join(dir, "overlay.json"), dir, source))
	return filepath.Join(dir, filepath.Base(source))
}

var judgeDir string

var buildJudge = sync.OnceValues(func() (string, error) {
	return scratch.BuildJudge(context.Background(), nil, "../../../..", judgeDir)
})

func TestMain(m *testing.M) {
	var err error
	if judgeDir, err = os.MkdirTemp("", "judge"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(judgeDir)
	m.Run()
}

// judged runs the lab, and repeats the run a few times if the machine was too busy.
func judged(t *testing.T, o scratch.Options) []scratch.Result {
	t.Helper()
	judge, err := buildJudge()
	require.NoError(t, err)
	o.TraceDir = t.TempDir()
	for range 5 {
		run, err := scratch.Judge(t.Context(), judge, o)
		require.NoError(t, err)
		if !slices.ContainsFunc(run.Results, func(r scratch.Result) bool { return r.Outcome == labproc.Unjudged }) {
			return run.Results
		}
		t.Log("a run was not judged")
	}
	t.Fatal("the machine is too busy")
	return nil
}

func describe(results []scratch.Result) string {
	var text strings.Builder
	for _, r := range results {
		if r.Outcome != labproc.Passed && r.Outcome != labproc.Skipped {
			fmt.Fprintf(&text, "\n%s %s: %s: %s %s\n%s\n", r.Outcome, r.Trial, r.Summary, r.Detail, r.Question,
				strings.Join(slices.Concat(r.Timeline.Lines(), r.Output), "\n"))
		}
	}
	return text.String()
}

// check requires the lab to give the expected verdict on m, whose executable is program.
func (m member) check(t *testing.T, program string, consul labproc.Source, selection ...string) {
	t.Helper()
	results := judged(t, scratch.Options{Program: program, Consul: consul, Scenarios: selection})
	require.Len(t, results, len(scratch.Scenarios))
	var failed []string
	for _, r := range results {
		if m.stage == 0 || r.Scenario.Stage < m.stage {
			require.True(t, r.Outcome.Passes(), describe(results))
		}
		if r.Outcome != labproc.Failed {
			continue
		}
		require.Equal(t, m.stage, r.Scenario.Stage, describe(results))
		if failed = append(failed, r.Scenario.Name); len(failed) == 1 {
			require.Contains(t, r.Summary, m.summary, describe(results))
			require.NotEmpty(t, r.Timeline)
			require.FileExists(t, r.Trace)
		}
	}
	require.Equal(t, m.stage > 0, len(failed) > 0, describe(results))
	wasSkipped := func(r scratch.Result) bool { return r.Scenario.Name == m.scenario && r.Outcome == labproc.Skipped }
	if m.scenario != "" && slices.ContainsFunc(results, wasSkipped) { // on a busy machine, another scenario can expose the mistake first
		m.checkAlone(t, program, consul)
	} else if m.scenario != "" {
		require.Contains(t, failed, m.scenario, describe(results))
	}
	if testing.Verbose() {
		t.Log(describe(results))
	}
}

// checkAlone requires the scenario that m names to fail it when no other is played.
func (m member) checkAlone(t *testing.T, program string, consul labproc.Source) {
	t.Helper()
	results := judged(t, scratch.Options{Program: program, Consul: consul, Scenarios: []string{m.scenario}})
	found := results[slices.IndexFunc(results, func(r scratch.Result) bool { return r.Scenario.Name == m.scenario })]
	require.Equal(t, labproc.Failed, found.Outcome, describe(results))
	require.Contains(t, found.Summary, m.summary, describe(results))
}

func TestLab_OnTheFake_Slow(t *testing.T) {
	selection := []string{"sweep.owner.restart"} // make test-labs plays the whole sweep
	for _, s := range scratch.Scenarios {
		if s.Name != scratch.Sweep {
			selection = append(selection, s.Name)
		}
	}
	for _, m := range []member{referenceMember, blindWrite} {
		t.Run(m.name, func(t *testing.T) { m.check(t, m.build(t), labproc.Fake, selection...) })
	}
}

// checkSweep requires the part of the sweep that m names to fail it, and returns the failure.
func (m member) checkSweep(t *testing.T, program string, consul labproc.Source) scratch.Result {
	t.Helper()
	results := judged(t, scratch.Options{Program: program, Consul: consul, Scenarios: []string{m.scenario}})
	found := results[len(results)-1]
	require.Equal(t, labproc.Failed, found.Outcome, describe(results))
	require.Contains(t, found.Trial, m.scenario)
	require.Contains(t, found.Summary, m.summary, describe(results))
	require.NotEmpty(t, found.Question)
	require.FileExists(t, found.Trace)
	return found
}

func TestSweep_NamesAFindingForItsReplay_Slow(t *testing.T) {
	m := member{
		program: "noowner", summary: "stale", scenario: "sweep.deposit", // its wait counts from before the write
		edits: []string{
			"balance, err := w.add(", "began := time.Now(); balance, err := w.add(", "Sleep(maxAge)", "Sleep(maxAge + maxAge/2 - time.Since(began))",
		},
	}
	program := m.build(t)
	m.scenario = m.checkSweep(t, program, labproc.Fake).Trial
	require.Equal(t, "sweep.deposit.cas-wallet.late-request", m.scenario)
	if soak.Long() {
		m.checkSweep(t, program, labproc.Fake)
	}
}
