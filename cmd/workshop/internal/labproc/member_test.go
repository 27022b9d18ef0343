//go:build unix

package labproc_test

import (
	"os"
	"os/exec"
	"regexp"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// TestMain acts as a member if the environment says what to print and how to exit.
func TestMain(m *testing.M) {
	exit := os.Getenv("MEMBER_EXIT")
	if exit == "" {
		os.Exit(m.Run())
	}
	_, _ = os.Stdout.WriteString(os.Getenv("MEMBER_OUTPUT"))
	if exit == "killed" {
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	}
	syscall.Exit(map[string]int{"fatal": 1, "crash": 2}[exit]) // os.Exit(0) would wait for the race detector
}

func TestMember_ExplainsItsEnd(t *testing.T) {
	const stack = "\tlibrary.go:1\n\tmine.go:7\n\tmine.go:9\n"
	for _, c := range []struct {
		name, output, exit string
		want               labproc.Cause
		wantPlace          string
		wantPrints         []string
	}{
		{"os.Exit(0)", `hello@"event"` + "\n", "success", labproc.Exited, "", []string{"hello"}},
		{"log.Fatal", "mine.go:3: no\n", "fatal", labproc.Exited, "", []string{"mine.go:3: no"}},
		{"an exit after a misleading print", "panic: not really\n", "fatal", labproc.Exited, "", nil},
		{"a panic", "hellopanic: oops\n" + stack, "crash", labproc.Crashed, "mine.go:7", nil},
		{"a panic after a recovered one", "panic: old\n\tmine.go:2\npanic: new\n" + stack, "crash", labproc.Crashed, "mine.go:7", nil},
		{"a panic elsewhere", "panic: oops\n\tlibrary.go:1\n", "crash", labproc.FailedOutside, "", nil},
		{"a hang", `@"hung"` + "\n" + stack, "fatal", labproc.Hung, "mine.go:7", nil},
		{"a signal", "", "killed", labproc.Signaled, "", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			var prints []string
			m := &labproc.Member[string]{Marker: "@", Places: regexp.MustCompile(`mine\.go:\d+`)}
			m.OnPrint = func(line string) { prints = append(prints, line) }
			m.OnEvent = func(event string) {
				if event == "hung" {
					m.NoteHang(event)
				}
			}
			cmd := exec.CommandContext(t.Context(), os.Args[0])
			cmd.Env = append(os.Environ(), "MEMBER_OUTPUT="+c.output, "MEMBER_EXIT="+c.exit)
			require.NoError(t, m.Start(cmd))

			end := m.End()
			assert.Equal(t, c.want, end.Cause)
			assert.Equal(t, c.wantPlace, end.Place)
			assert.Equal(t, c.wantPrints, prints)
		})
	}
}
