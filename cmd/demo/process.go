package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"sync"
	"syscall"
)

// A process is a child process of the demo.
type process struct {
	name  string
	cmd   *exec.Cmd
	ended chan struct{} // closed after the process has exited and its output has been read
	err   error         // the exit status, once ended is closed

	mu   sync.Mutex
	last []string // the most recent lines of output
}

// start runs program and calls read with each line of its output, in order. The program
// gets an empty environment, so the user's settings cannot affect it.
func (p *process) start(read func(line string), program string, args ...string) error {
	p.ended = make(chan struct{})
	p.cmd = exec.Command(program, args...) //nolint:noctx // stopped by a signal, not a context
	p.cmd.Env = []string{}
	prepare(p.cmd)
	out, in := io.Pipe()
	p.cmd.Stdout, p.cmd.Stderr = in, in
	if err := p.cmd.Start(); err != nil {
		close(p.ended)
		return err
	}
	var following sync.WaitGroup
	following.Go(func() { p.follow(out, read) })
	go func() {
		p.err = p.cmd.Wait()
		_ = in.Close()
		following.Wait()
		close(p.ended)
	}()
	return nil
}

// follow reads the process's output until EOF.
func (p *process) follow(out io.Reader, read func(line string)) {
	lines := bufio.NewScanner(out)
	for lines.Scan() {
		p.mu.Lock()
		if p.last = append(p.last, lines.Text()); len(p.last) > 20 {
			p.last = p.last[1:]
		}
		p.mu.Unlock()
		read(lines.Text())
	}
	_, _ = io.Copy(io.Discard, out) // an overlong line must not block the process
}

// ready waits until up is closed. If the process exits or ctx is done first, ready makes
// sure that the process has exited and returns an error with its recent output.
func (p *process) ready(ctx context.Context, up <-chan struct{}) error {
	select {
	case <-up:
		return nil
	case <-p.ended:
		return fmt.Errorf("demo: %s exited during startup: %w; recent output:\n%s", p.name, p.err, p.recentOutput())
	case <-ctx.Done():
		p.kill()
		return fmt.Errorf("demo: %s did not start in time: %w; recent output:\n%s", p.name, context.Cause(ctx), p.recentOutput())
	}
}

func (p *process) recentOutput() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Join(p.last, "\n")
}

// kill kills the process, like kill -9, and waits for it to exit. It also works on a
// paused process.
func (p *process) kill() {
	if p.cmd != nil && p.cmd.Process != nil {
		_ = p.cmd.Process.Kill() // it may have exited already
		<-p.ended
	}
}

func (p *process) signal(s syscall.Signal) error {
	if err := p.cmd.Process.Signal(s); err != nil {
		return fmt.Errorf("demo: send %v to %s: %w", s, p.name, err)
	}
	return nil
}

// exited reports whether the process has exited.
func (p *process) exited() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}
