//go:build integration

package wholelab_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
)

// A code selects the member that the lab runs.
type code func(*variant.Plan, *course.Exercise) error

func round(n int) code {
	return func(p *variant.Plan, e *course.Exercise) error {
		edits, err := e.Rounds()
		if err != nil {
			return err
		}
		return p.Rounds(e, edits[:n])
	}
}

func alternative(name string) code {
	return func(p *variant.Plan, e *course.Exercise) error { return p.Right(e, name) }
}

// serving returns the reference solution, with a statement added at the start of Serve.
func serving(t *testing.T, statement string) code {
	t.Helper()
	file := filepath.Join(t.TempDir(), "whole.go")
	return func(p *variant.Plan, e *course.Exercise) error {
		const signature = "r Request) Reply {\n"
		text, err := os.ReadFile(e.Path(e.SolutionDir(), "whole.go"))
		if err != nil {
			return err
		}
		if err := p.Solution(e); err != nil {
			return err
		}
		p.File(e, "whole.go", file)
		edited := strings.Replace(string(text), signature, signature+statement+"\n", 1)
		if strings.HasPrefix(statement, "os.") {
			edited = strings.Replace(edited, "import (\n", "import (\n\t\"os\"\n", 1)
		}
		return os.WriteFile(file, []byte(edited), 0o600)
	}
}

func TestWhole(t *testing.T) {
	const green, zombie = `^pause: active once`, `^pause: active twice: n\d is a zombie`
	for _, c := range []struct {
		name   string
		code   code
		consul labproc.Source
		want   string // a pattern for the last scene, its outcome and the reason
	}{
		{"reference", (*variant.Plan).Solution, labproc.Installed, green},
		{"round 4", round(4), labproc.Installed, zombie},
		{"round 4 on the fake", round(4), labproc.Fake, zombie},
		{"round 5", round(5), labproc.Fake, green},
		{"locks", alternative("a-lock-for-each"), labproc.Fake, green},
		{"snapshots", alternative("immutable-snapshots"), labproc.Installed, green},
		{"one loop", alternative("one-loop-owns-the-state"), labproc.Fake, green},
		{"prints", serving(t, `print("panic: not really")`), labproc.Fake, green},
		{"hangs", serving(t, "select {}"), labproc.Fake, `^start: not judged: The lab waited .* last call failed`},
		{"round 1", round(1), labproc.Fake, `^start: active twice`},
		{"stub", (*variant.Plan).Stub, labproc.Fake, `^start: not written`},
		{"panics", serving(t, `panic("oops")`), labproc.Fake, `^start: crashed: .*19_whole/whole.go:\d+ with "panic: oops"`},
		{"exits", serving(t, "os.Exit(3)"), labproc.Fake, `^start: exited: n\d ended early \(exit status 3\)`},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			programs, err := build(t, c.code)
			require.NoError(t, err)

			assert.Regexp(t, c.want, play(t, programs, c.consul))
			assert.Empty(t, running(programs), "processes were left behind")
		})
	}

	t.Run("does not compile", func(t *testing.T) {
		_, err := build(t, serving(t, "oops()"))
		require.ErrorContains(t, err, "undefined: oops")
	})
}

func build(t *testing.T, choose code) (wholelab.Programs, error) {
	t.Helper()
	c := loadCourse(t)
	e, err := c.Exercise(wholelab.Exercise)
	require.NoError(t, err)

	var plan variant.Plan
	require.NoError(t, choose(&plan, e))
	overlay, err := plan.Write(c.Root)
	require.NoError(t, err)

	programs := wholelab.Programs(t.TempDir())
	return programs, programs.Build(t.Context(), nil, c.Root, overlay)
}

// play runs the lab, and describes its last scene.
func play(t *testing.T, programs wholelab.Programs, consul labproc.Source) (ending string) {
	t.Helper()
	lab, err := programs.Start(t.Context(), wholelab.Options{Consul: consul})
	require.NoError(t, err)
	defer lab.Close()

	for _, scene := range wholelab.Scenes {
		record, err := lab.Next(t.Context())
		require.NoError(t, err)

		v := wholelab.Judge(record)
		ending = string(scene) + ": " + v.Summary + ": " + v.Detail
		if !v.Outcome.Passes() {
			t.Log("\n" + strings.Join(wholelab.Chart(record), "\n"))
			break
		}
	}
	return ending
}

// running returns those of the programs that have a process. It finds them only on Linux.
func running(programs wholelab.Programs) (found []string) {
	links, _ := filepath.Glob("/proc/[0-9]*/exe") // the pattern is valid
	for _, link := range links {
		if program, err := os.Readlink(link); err == nil && filepath.Dir(program) == string(programs) {
			found = append(found, program)
		}
	}
	return found
}
