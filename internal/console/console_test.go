package console_test

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"testing"

	"github.com/protocluster/workshop/internal/console"
)

const status = 7 // exit status of the child after an interrupt

func TestMain(m *testing.M) {
	if os.Getenv("CONSOLE_TEST_WAITS") == "" {
		os.Exit(m.Run())
	}
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, os.Interrupt)
	fmt.Println("up")
	<-interrupted
	os.Exit(status)
}

func TestInterrupt_DeliversSignal(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), "CONSOLE_TEST_WAITS=1")
	console.Group(cmd)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatalf("child printed %q, %v", line, err)
	}
	if err := console.Interrupt(cmd); errors.Is(err, console.ErrNone) {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		t.Skip(err)
	} else if err != nil {
		_ = cmd.Process.Kill()
		t.Error(err)
	}
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != status {
		t.Errorf("child exited with %v, want status %d", err, status)
	}
}

func TestScreen_FalseForFile(t *testing.T) {
	file, err := os.CreateTemp(t.TempDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if console.Screen(file) {
		t.Error("Screen = true for a regular file")
	}
}
