// Package labproc runs the judge of a lab as a child process, so that the workshop command doesn't depend on Consul's client.
//
// A judge reads its options from its standard input, starts Consul, and writes a [Server] and then its reports, all as JSON. Commands
// may follow the options. It cleans up and exits when its standard input is closed, so nothing outlives the workshop command, however
// that ends.
//
// The package also has what the labs share: a scene ends in an [Outcome], and a [Member] runs the learner's code and explains its end.
package labproc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/protocluster/workshop/cmd/workshop/internal/gobuild"
	"github.com/protocluster/workshop/internal/console"
)

// A BuildError holds the output of a failed compilation.
type BuildError struct{ Output string }

func (e *BuildError) Error() string {
	return "the lab could not be compiled with your code; fix this and retry:\n" + e.Output
}

// Build compiles the named programs of the workshop at root into dir. The overlay file may be "", and build flags may
// precede the programs.
func Build(ctx context.Context, n gobuild.Notifier, root, overlay, dir string, programs ...string) error {
	args := append([]string{"-ldflags=-s -w", "-overlay=" + overlay, "-o", dir + string(filepath.Separator)}, programs...)
	var output strings.Builder
	err := gobuild.Command{Dir: root, Args: args, Output: &output, Notifier: n}.Run(ctx)
	if _, failed := errors.AsType[*exec.ExitError](err); failed {
		return &BuildError{strings.TrimSpace(output.String())}
	}
	return err
}

// A Judge is a running judge whose reports have type R.
type Judge[R any] struct {
	Server Server

	cmd    *exec.Cmd
	stdin  io.WriteCloser
	stdout *json.Decoder
	stderr strings.Builder
}

// Start starts a judge, and returns once Consul is ready. The judge stops when ctx is done. If Start
// succeeds, the caller must call [Judge.Close].
func Start[R, O any](ctx context.Context, program string, options O) (*Judge[R], error) {
	j := &Judge[R]{cmd: exec.CommandContext(ctx, program)}
	stdin, stdinErr := j.cmd.StdinPipe()
	stdout, stdoutErr := j.cmd.StdoutPipe()
	if err := errors.Join(stdinErr, stdoutErr); err != nil {
		return nil, err
	}
	j.stdin = stdin
	j.stdout = json.NewDecoder(stdout)
	j.cmd.Stderr = &j.stderr
	j.cmd.Cancel = stdin.Close
	console.Group(j.cmd) // Ctrl-C must not reach the judge while it cleans up
	if err := j.cmd.Start(); err != nil {
		return nil, err
	}
	if json.NewEncoder(stdin).Encode(options) != nil || j.stdout.Decode(&j.Server) != nil {
		return nil, j.failure(ctx)
	}
	return j, nil
}

// Next waits for the judge's next report.
func (j *Judge[R]) Next(ctx context.Context) (report R, err error) {
	if j.stdout.Decode(&report) != nil {
		return report, j.failure(ctx)
	}
	return report, nil
}

// Send sends a command to a judge that uses [MainWithCommands]. It may be called during [Judge.Next], which reports a judge that has ended.
func (j *Judge[R]) Send(command any) { _ = json.NewEncoder(j.stdin).Encode(command) }

// Close stops the members and Consul, and waits until they are gone.
func (j *Judge[R]) Close() {
	_ = j.stdin.Close()
	_ = j.cmd.Wait() // Start and Next report a failure
}

// failure stops the judge, and returns the reason why its output ended.
func (j *Judge[R]) failure(ctx context.Context) error {
	j.Close()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if text := strings.TrimSpace(j.stderr.String()); text != "" {
		return errors.New(text)
	}
	return fmt.Errorf("the lab stopped early (%v); run it again", j.cmd.ProcessState)
}

// Main is the main function of a judge. It reads the options and passes them to run, with a context that ends when the judge must exit.
func Main[O any](run func(ctx context.Context, options O, output *json.Encoder) error) {
	MainWithCommands(func(ctx context.Context, options O, _ <-chan struct{}, output *json.Encoder) error {
		return run(ctx, options, output)
	})
}

// MainWithCommands is like [Main], but also passes on the commands of [Judge.Send]. If any are sent, run must keep receiving them.
func MainWithCommands[O, C any](run func(ctx context.Context, options O, commands <-chan C, output *json.Encoder) error) {
	signal.Ignore(syscall.SIGPIPE) // clean up even if the workshop command was killed
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	var options O
	input := json.NewDecoder(os.Stdin)
	err := input.Decode(&options)
	if err != nil {
		err = fmt.Errorf("invalid options: %w; start the lab with \"go tool workshop lab\"", err)
	} else {
		ctx, cancel := context.WithCancel(ctx)
		commands := make(chan C)
		go func() { // ends with the process
			defer cancel()
			for {
				var command C
				if input.Decode(&command) != nil {
					return
				}
				commands <- command
			}
		}()
		err = run(ctx, options, commands, json.NewEncoder(os.Stdout))
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
