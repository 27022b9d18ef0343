//go:build unix

package labproc_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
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

// command returns a command that prints output, and ends as [TestMain] does for exit.
func command(t *testing.T, output, exit string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), "MEMBER_OUTPUT="+output, "MEMBER_EXIT="+exit)
	return cmd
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
		{"an exit after a recovered panic", "panic: old\n" + stack + "bye\n", "fatal", labproc.Exited, "mine.go:7", nil},
		{"status 2 after a handler's panic", "http: panic serving a: old\n" + stack + "bye\n", "crash", labproc.Exited, "mine.go:7", nil},
		{"status 2 after a misleading print", "non-fatal error: retrying\nmine.go:3: no\n", "crash", labproc.Exited, "", nil},
		{"a panic beside other output", "panic: oops\n" + stack + "hello\n", "crash", labproc.Crashed, "mine.go:7", nil},
		{"a panic in a wrapper", "panic: oops\n" + stack, "fatal", labproc.Crashed, "mine.go:7", nil},
		{"a panic elsewhere", "panic: oops\n\tlibrary.go:1\n", "crash", labproc.FailedOutside, "", nil},
		{"a signal", "", "killed", labproc.Signaled, "", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			var prints []string
			m := &labproc.Member[string]{Marker: "@", Places: regexp.MustCompile(`mine\.go:\d+`)}
			m.OnPrint = func(line string) { prints = append(prints, line) }
			m.OnEvent = func(string) {}
			require.NoError(t, m.Start(command(t, c.output, c.exit)))

			end := m.End()
			assert.Equal(t, c.want, end.Cause)
			assert.Equal(t, c.wantPlace, end.Place)
			assert.Equal(t, c.wantPrints, prints)
		})
	}
}

func TestMember_ExplainsTheEndOfAnyExecutable(t *testing.T) {
	const stack = "panic({0x1})\n\t/go/runtime/panic.go:8\nmain.add()\n\t/a b/main.go:99 +0x1\nmain.serve()\n\t/a b/main.go:40\n"
	for _, c := range []struct {
		name, output, exit              string
		wantReport, wantPlace, wantLast string
	}{
		{"a panic", "panic: nil map\n" + stack, "crash", "panic: nil map", "main.go:99", "/a b/main.go:40"},
		{"a handler's panic", "http: panic serving a: oops\n" + stack + "bye\n", "killed", "http: panic serving a: oops", "main.go:99", "bye"},
		{"a panic after an unfinished line", "1panic: EOF\n" + stack, "crash", "panic: EOF", "main.go:99", "/a b/main.go:40"},
		{"a logged panic", "in load: panic: EOF\n" + stack, "fatal", "in load: panic: EOF", "main.go:99", "/a b/main.go:40"},
		{"a logged error", "in load: panic: EOF\n", "fatal", "", "", "in load: panic: EOF"},
		{"a non-fatal error", "non-fatal error: retrying\nbye\n", "fatal", "", "", "bye"},
		{"an unfinished line", "1\nbye", "success", "", "", "bye"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var m labproc.Member[struct{}]
			var output strings.Builder
			cmd := command(t, c.output, c.exit)
			cmd.Stdout = &output
			require.NoError(t, m.Start(cmd))

			end := m.End()
			assert.Equal(t, c.wantReport, end.Report)
			assert.Equal(t, c.wantPlace, end.Place)
			assert.Equal(t, c.wantLast, end.LastLine)
			assert.Equal(t, c.output, output.String())
			assert.Nil(t, cmd.Stdin, "a read must not block")
		})
	}
}
