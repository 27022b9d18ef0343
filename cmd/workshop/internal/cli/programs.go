package cli

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/gobuild"
)

// GoBuild runs go build in dir, relative to the workshop's root.
func (a *App) GoBuild(ctx context.Context, dir string, args ...string) error {
	err := gobuild.Command{Dir: filepath.Join(a.Course.Root, dir), Args: args, Output: a.Term.Stderr, Notifier: a.Term}.Run(ctx)
	if _, failed := errors.AsType[*exec.ExitError](err); failed {
		return ErrFailed // the go command has printed its own error
	}
	return err
}

// RunProgram runs a program in dir, relative to the workshop's root, and waits for it. If
// ctx is done first, the program is interrupted.
func (a *App) RunProgram(ctx context.Context, dir, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = filepath.Join(a.Course.Root, dir)
	cmd.Env = append(cmd.Environ(), gobuild.NoWorkspace)
	cmd.Stdout, cmd.Stderr = a.Term.Out, a.Term.Stderr
	const grace = time.Minute // for the demo to stop its members, or for verify to remove its containers
	cmd.Cancel = func() error {
		_ = cmd.Process.Signal(os.Interrupt) // fails on Windows, where Ctrl-C reaches the program directly
		return nil
	}
	cmd.WaitDelay = grace
	err := cmd.Run()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if _, failed := errors.AsType[*exec.ExitError](err); failed {
		return errors.Join(ErrFailed, err) // the program has printed its own error
	}
	return err
}
