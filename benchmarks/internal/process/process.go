// Package process runs the benchmark binary as a subprocess that serves a contender.
package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/protocluster/workshop/internal/process"
)

// Command is the first argument of a server process. It is followed by the server's name
// and arguments.
const Command = "serve"

// stopTimeout is how long Stop waits before killing the server.
const stopTimeout = 10 * time.Second

// A Server runs in a subprocess. It calls ready with its address once it is reachable,
// and returns when ctx is done.
type Server func(ctx context.Context, args []string, ready func(address string)) error

// Serve runs server in this process until standard input is closed, which also happens
// when the parent process exits.
func Serve(ctx context.Context, server Server, args []string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	return server(ctx, args, func(address string) { fmt.Println(address) })
}

// Process is a running server.
type Process struct {
	*process.Process

	Address string

	name  string
	stdin io.Closer
}

// Start starts the named server and waits until it is reachable. The caller must call
// Stop or Kill.
func Start(ctx context.Context, name string, args ...string) (*Process, error) {
	return StartProgram(ctx, os.Args[0], name, args...)
}

// StartProgram is like [Start], but runs the given build of the benchmarks.
func StartProgram(ctx context.Context, program, name string, args ...string) (*Process, error) {
	args = append([]string{Command, name}, args...)
	cmd := exec.CommandContext(context.WithoutCancel(ctx), program, args...)
	lines := make(chan string, 1)
	cmd.Stdout = process.Lines(func(line []byte) {
		select {
		case lines <- string(line):
		default: // only the first line is read
		}
	})
	cmd.Stderr = os.Stderr

	p := &Process{name: strings.Join(args, " ")}
	var err error
	p.stdin, err = cmd.StdinPipe()
	if err == nil {
		p.Process, err = process.Start(cmd)
	}
	if err != nil {
		return nil, fmt.Errorf("process: start %s: %w", name, err)
	}

	select {
	case p.Address = <-lines:
		return p, nil
	case <-p.Done():
	case <-ctx.Done():
	}
	p.Kill()
	if len(lines) == 0 || ctx.Err() != nil {
		return nil, fmt.Errorf("process: %s did not start: %w", name, errors.Join(context.Cause(ctx), p.Wait()))
	}
	p.Address = <-lines // the server returned right after it was ready
	return p, nil
}

// Output starts the named server, stops it, and returns the string that it passed to
// ready.
func Output(ctx context.Context, name string, args ...string) (string, error) {
	p, err := Start(ctx, name, args...)
	if err != nil {
		return "", err
	}
	return p.Address, p.Stop()
}

// Stop asks the server to exit and waits for it.
func (p *Process) Stop() error {
	_ = p.stdin.Close() // it may have exited already
	select {
	case <-p.Done():
		return p.Wait()
	case <-time.After(stopTimeout):
		p.Kill()
		return fmt.Errorf("process: %s did not exit in time", p.name)
	}
}
