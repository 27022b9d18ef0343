// Package gobuild runs go build so that it works in any clone, and leaves nothing behind if it is interrupted.
package gobuild

import (
	"cmp"
	"context"
	"io"
	"os"
	"os/exec"
	"time"

	"github.com/protocluster/workshop/internal/console"
)

// NoWorkspace makes the go command ignore a go.work file, which may list the clone but not the modules inside it.
const NoWorkspace = "GOWORK=off"

// A Command is one run of go build.
type Command struct {
	Dir      string
	Args     []string  // the flags and the packages
	Env      []string  // additions to the environment
	Output   io.Writer // receives all that the go command prints
	Notifier Notifier  // may be nil
}

// Run runs c and waits for it. It returns a [*DownloadError] if a download fails, an [*exec.ExitError] if the build fails
// for another reason, and the error of ctx if that is done first.
func (c Command) Run(ctx context.Context) error {
	scratch, err := os.MkdirTemp(os.Getenv("GOTMPDIR"), "workshop-build-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch) // an interrupted go command leaves its files behind

	// Stamping a program runs Git, which fails in a clone that belongs to another user, as in a container.
	cmd := exec.CommandContext(ctx, "go", append([]string{"build", "-buildvcs=false"}, c.Args...)...)
	downloads := NewDownloads(c.Notifier)
	output := downloads.Tee(c.Output)
	cmd.Dir, cmd.Stdout, cmd.Stderr = c.Dir, output, output
	cmd.Env = append(append(cmd.Environ(), NoWorkspace, "GOTMPDIR="+scratch), c.Env...)
	console.Group(cmd) // so that the compilers stop too
	cmd.Cancel = func() error {
		if console.Interrupt(cmd) != nil {
			return cmd.Process.Kill() // no console, as in some Windows editors
		}
		return nil
	}
	cmd.WaitDelay = 5 * time.Second
	if err := cmd.Run(); err != nil {
		return cmp.Or(ctx.Err(), downloads.Err(ctx, c.Dir), err)
	}
	return ctx.Err()
}
