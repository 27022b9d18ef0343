// Package process runs the benchmark binary as a subprocess that serves a contender.
package process

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"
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
	Address string

	cmd   *exec.Cmd
	stdin io.Closer
	ended chan struct{} // closed when the process has exited
	err   error         // the exit status
}

// Start starts the named server and waits until it is reachable. The caller must call
// Stop or Kill.
func Start(ctx context.Context, name string, args ...string) (*Process, error) {
	return StartProgram(ctx, os.Args[0], name, args...)
}

// StartProgram is like [Start], but runs the given build of the benchmarks.
func StartProgram(ctx context.Context, program, name string, args ...string) (*Process, error) {
	p := &Process{ended: make(chan struct{})}
	args = append([]string{Command, name}, args...)
	p.cmd = exec.CommandContext(context.WithoutCancel(ctx), program, args...)
	p.cmd.Stderr = os.Stderr
	out, err := p.cmd.StdoutPipe()
	if err == nil {
		p.stdin, err = p.cmd.StdinPipe()
	}
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("process: start %s: %w", name, err)
	}
	address := make(chan string, 1)
	go func() {
		lines := bufio.NewReader(out)
		line, _ := lines.ReadString('\n') // if this fails, Wait reports why
		address <- strings.TrimSpace(line)
		_, _ = io.Copy(io.Discard, lines)
		p.err = p.cmd.Wait()
		close(p.ended)
	}()
	select {
	case p.Address = <-address:
	case <-ctx.Done():
	}
	if p.Address == "" {
		p.Kill()
		return nil, fmt.Errorf("process: %s did not start: %w", name, errors.Join(context.Cause(ctx), p.err))
	}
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
	case <-p.ended:
		return p.err
	case <-time.After(stopTimeout):
		p.Kill()
		return fmt.Errorf("process: %s did not exit in time", strings.Join(p.cmd.Args[1:], " "))
	}
}

// Kill kills the server and waits for it to exit.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill() // it may have exited already
	<-p.ended
}

// Pid returns the process ID.
func (p *Process) Pid() int { return p.cmd.Process.Pid }
