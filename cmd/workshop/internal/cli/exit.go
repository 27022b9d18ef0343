package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
)

// Interruptible returns the context of a program's command. It ends when the program is told to exit.
func Interruptible() (ctx context.Context, stop func()) {
	signal.Ignore(syscall.SIGPIPE) // the reader of a pipe may exit early
	interrupts := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // as it is under nohup
		interrupts = append(interrupts, syscall.SIGHUP) // from a closed terminal; it doesn't reach the go command's process group
	}
	return signal.NotifyContext(context.Background(), interrupts...)
}

// ExitStatus reports the error of a command, and returns 0 for success, 1 for a failure, and 2 for a usage error.
func ExitStatus(err error, stderr io.Writer) int {
	_, usage := errors.AsType[*UsageError](err)
	program, _ := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
		return 0
	case errors.Is(err, ErrFailed) && program != nil && program.ExitCode() == 2: // see [App.RunProgram]
		return 2
	case errors.Is(err, ErrFailed):
		return 1
	case errors.Is(err, context.Canceled):
		fmt.Fprintln(stderr, "\ninterrupted")
		return 1
	case usage, errors.Is(err, learner.ErrNoExercises):
		fmt.Fprintf(stderr, "workshop: %v\n", err)
		return 2
	}
	fmt.Fprintf(stderr, "workshop: %v\n", err)
	return 1
}
