package tty_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/protocluster/workshop/cmd/workshop/internal/tty"
)

// TestMain also serves as a program that prints each key. It exits on q or when its terminal is gone, and aborts on a.
// An argument selects another action.
func TestMain(m *testing.M) {
	if os.Getenv("TTY_TEST_READS") == "" {
		os.Exit(m.Run())
	}
	terminal := tty.New(os.Stdin, os.Stdout)
	tty.HandleSignals(terminal)
	switch os.Args[len(os.Args)-1] {
	case "editor":
		editor := exec.CommandContext(context.Background(), "stty", "sane")
		editor.Stdin = os.Stdin
		fmt.Println("edited", editor.Run())
		return
	case "line":
		fmt.Println("reading")
		line, _ := bufio.NewReader(os.Stdin).ReadString('\n')
		fmt.Print("got ", line)
		return
	}
	for {
		switch key := terminal.Read(); key {
		case "":
			// Closing the terminal discards an unread q, and SIGHUP is ignored under nohup, so only this error is sure to arrive.
			if _, err := fmt.Println("idle"); err != nil {
				return
			}
		case "q":
			terminal.Restore()
			return
		case "a":
			_ = unix.Kill(os.Getpid(), unix.SIGABRT)
		default:
			fmt.Println("got", key)
		}
	}
}

// A session is a shell with job control on a pseudo-terminal.
type session struct {
	t      *testing.T
	master *os.File
	lines  *bufio.Scanner
}

// startShell runs script, in which $0 is the program of TestMain. The test fails if a process of the script outlives the terminal.
func startShell(t *testing.T, script string) *session {
	t.Helper()
	if testing.Short() {
		t.Skip("needs sh and stty")
	}
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	require.NoError(t, err)
	master := os.NewFile(uintptr(fd), "master") //nolint:gosec // it is not negative
	require.NoError(t, master.SetDeadline(time.Now().Add(time.Minute)))
	require.NoError(t, unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
	require.NoError(t, err)
	device, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	defer device.Close()

	// Every process of the script inherits running, so ended reaches EOF when the last of them exits.
	ended, running, err := os.Pipe()
	require.NoError(t, err)
	defer running.Close()

	shell := exec.CommandContext(t.Context(), "sh", "-mc", `echo "mode $(stty -g)"; `+script, os.Args[0])
	shell.Env = append(shell.Environ(), "TTY_TEST_READS=1", "TTY_TEST_JOBS="+t.TempDir()+"/jobs")
	shell.Stdin, shell.Stdout, shell.Stderr = device, device, device
	shell.ExtraFiles = []*os.File{running}
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	require.NoError(t, shell.Start())
	t.Cleanup(func() {
		_ = master.Close()
		_ = shell.Wait()

		defer ended.Close()
		require.NoError(t, ended.SetDeadline(time.Now().Add(time.Minute)))
		_, err := io.ReadAll(ended)
		assert.NoError(t, err, "a process of session %d is still running", shell.Process.Pid)
	})
	return &session{t: t, master: master, lines: bufio.NewScanner(master)}
}

// await returns the rest of the next line that contains text.
func (s *session) await(text string) string {
	s.t.Helper()
	for s.lines.Scan() {
		if _, rest, found := strings.Cut(s.lines.Text(), text); found {
			return rest
		}
	}
	s.t.Fatalf("no line contains %q: %v", text, s.lines.Err())
	return ""
}

func (s *session) press(key string) {
	s.t.Helper()
	_, err := s.master.WriteString(key)
	require.NoError(s.t, err)
}

func TestStartShell_LeavesNoProcessIfSIGHUPIsIgnored(t *testing.T) {
	s := startShell(t, `trap '' HUP; "$0"; :`)
	s.await("idle")
}

func TestTerminal_IsRestoredAtTheEnd(t *testing.T) {
	for name, key := range map[string]string{"Restore": "q", "SIGABRT": "a", "SIGQUIT": "\x1c"} {
		t.Run(name, func(t *testing.T) {
			s := startShell(t, `"$0"; echo "mode $(stty -g)"`)
			before := s.await("mode ")
			s.await("idle")
			s.press("h")
			assert.Equal(t, "h", s.await("got "))
			s.press(key)
			assert.Equal(t, before, s.await("mode "))
		})
	}
}

func TestTerminal_StopsMarkingPastes(t *testing.T) {
	s := startShell(t, `"$0"; echo " done"`)
	s.await("idle")
	s.press("q")
	assert.Equal(t, " done", s.await("\x1b[?2004l"))
}

func TestTerminal_SetsTheModeAgainAfterSIGSTOP(t *testing.T) {
	s := startShell(t, `mode=$(stty -g); sh -c 'echo "pid $$"; exec "$0"' "$0"; stty "$mode"; echo stopped; fg`)
	pid, err := strconv.Atoi(s.await("pid "))
	require.NoError(t, err)
	s.await("idle")
	require.NoError(t, unix.Kill(pid, unix.SIGSTOP))
	s.await("stopped")
	s.await("\x1b[?2004h")
	s.press("h")
	assert.Equal(t, "h", s.await("got "))
	s.press("q")
}

func TestHandleSignals_RestoresTheTerminalUntilTheJobIsInTheForeground(t *testing.T) {
	// Like "go tool", the inner shell catches the signal.
	s := startShell(t, `sh -c 'trap : TSTP; "$0"; :' "$0"; echo "mode $(stty -g)"; bg; read -r line; echo "mode $(stty -g)"; fg`)
	before := s.await("mode ")
	s.await("idle")
	s.press("\x1a")
	assert.Equal(t, before, s.await("mode "))
	s.await("idle")
	s.press("for the shell\n")
	assert.Equal(t, before, s.await("mode "))
	s.await("\x1b[?2004h")
	s.press("h")
	assert.Equal(t, "h", s.await("got "))
	s.press("q")
}

func TestHandleSignals_StopsTheJobIfAnEditorNeedsTheTerminal(t *testing.T) {
	s := startShell(t, `sh -c 'trap : TTOU; "$0" editor; :' "$0" &
		until jobs >"$TTY_TEST_JOBS"; grep Stopped "$TTY_TEST_JOBS"; do sleep 0.1; done; fg`)
	s.await("Stopped")
	assert.Equal(t, "<nil>", s.await("edited "))
}

func TestHandleSignals_StopsTheJobIfItReadsALineInTheBackground(t *testing.T) {
	s := startShell(t, `sh -c 'trap : TTIN; "$0" line; :' "$0" & read -r line; echo "shell got $line"
		until jobs >"$TTY_TEST_JOBS"; grep Stopped "$TTY_TEST_JOBS"; do sleep 0.1; done; fg`)
	s.await("reading")
	s.press("this\n")
	assert.Equal(t, "this", s.await("shell got "))
	s.await("Stopped")
	s.press("yes\n")
	assert.Equal(t, "yes", s.await("got "))
}

func TestTerminal_IsRestoredBeforeCtrlZStopsTheParent(t *testing.T) {
	s := startShell(t, `sh -c '"$0"; :' "$0"; echo "mode $(stty -g)"; fg`)
	before := s.await("mode ")
	s.await("idle")
	s.press("\x1a")
	assert.Equal(t, before, s.await("mode "))

	s.await("idle")
	s.press("h")
	assert.Equal(t, "h", s.await("got "))
	s.press("q")
}

func TestHandleSignals_RestoresTheTerminalOnSIGTSTP(t *testing.T) {
	s := startShell(t, `sh -c 'echo "pid $$"; exec "$0"' "$0"; echo "mode $(stty -g)"; fg`)
	before := s.await("mode ")
	pid, err := strconv.Atoi(s.await("pid "))
	require.NoError(t, err)
	s.await("idle")

	require.NoError(t, unix.Kill(pid, unix.SIGTSTP))
	assert.Equal(t, before, s.await("mode "))
	s.await("idle")
	s.press("q")
}
