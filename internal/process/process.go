// Package process runs the child processes of the demo, the tests and the benchmarks. It
// can pause and kill a process, and includes the process's recent output in startup
// errors.
//
// The goroutines that [Start] starts exit with the process.
package process

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"
)

const (
	pollInterval = 50 * time.Millisecond
	outputLimit  = 4000        // bytes of output that a Process retains
	waitDelay    = time.Second // how long the descendants in a tree may keep its output open
)

// A Process is a child process that has been started. Its methods are safe for concurrent
// use, except for Pause and Resume.
type Process struct {
	cmd    *exec.Cmd
	kill   func() // does nothing after its first call
	done   chan struct{}
	err    error // the exit status, once done is closed
	output tail
}

// Start starts cmd. Its output goes to cmd.Stdout, if that is set. The output includes the
// standard error, unless cmd.Stderr is set.
func Start(cmd *exec.Cmd) (*Process, error) { return start(cmd, startAlone) }

// StartTree is like [Start], for a program that may be a wrapper around another. When the
// process is killed or exits, its descendants are killed too. Ctrl-C in the terminal
// reaches none of them, so the caller must handle it. StartTree replaces cmd.SysProcAttr
// and cmd.WaitDelay.
func StartTree(cmd *exec.Cmd) (*Process, error) {
	cmd.WaitDelay = waitDelay
	return start(cmd, startTree)
}

func startAlone(cmd *exec.Cmd) (kill func(), err error) {
	kill = func() { _ = cmd.Process.Kill() } // it may have exited already
	return kill, cmd.Start()
}

func start(cmd *exec.Cmd, launch func(*exec.Cmd) (kill func(), err error)) (*Process, error) {
	p := &Process{cmd: cmd, done: make(chan struct{})}
	var out io.Writer = &p.output
	if cmd.Stdout != nil {
		out = io.MultiWriter(out, cmd.Stdout)
	}
	cmd.Stdout = out
	if cmd.Stderr == nil {
		cmd.Stderr = out
	}

	kill, err := launch(cmd)
	if err != nil {
		return nil, err
	}
	p.kill = sync.OnceFunc(kill)
	go func() {
		p.err = cmd.Wait()
		p.kill() // the rest of a tree
		close(p.done)
	}()
	return p, nil
}

// Await polls ready until it returns true. If the process exits or ctx is done first,
// Await kills the process and returns an error with its recent output. In both cases, the
// context passed to ready is canceled.
func (p *Process) Await(ctx context.Context, ready func(context.Context) bool) error {
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-p.done:
			cancel()
		case <-running.Done():
		}
	}()
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for !ready(running) {
		select {
		case <-tick.C:
		case <-p.done:
			return fmt.Errorf("%s exited during startup: %v; recent output:\n%s", p.name(), p.cmd.ProcessState, p.Output())
		case <-ctx.Done():
			p.Kill()
			return fmt.Errorf("%s did not start in time: %w; recent output:\n%s", p.name(), context.Cause(ctx), p.Output())
		}
	}
	return nil
}

// Pid returns the process ID.
func (p *Process) Pid() int { return p.cmd.Process.Pid }

// Done returns a channel that is closed once the process has exited and all of its output
// has been written.
func (p *Process) Done() <-chan struct{} { return p.done }

// Exited reports whether the channel returned by Done is closed.
func (p *Process) Exited() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Wait waits for the process to exit, and returns an error unless its exit status is 0.
func (p *Process) Wait() error {
	<-p.done
	return p.err
}

// Signal sends s to the process.
func (p *Process) Signal(s os.Signal) error {
	if err := p.cmd.Process.Signal(s); err != nil {
		return fmt.Errorf("send %v to %s: %w", s, p.name(), err)
	}
	return nil
}

// Kill kills the process, even if it is paused, and waits for it to exit.
func (p *Process) Kill() {
	p.kill()
	<-p.done
}

// Output returns the end of the process's output so far.
func (p *Process) Output() string {
	p.output.mu.Lock()
	defer p.output.mu.Unlock()
	return string(p.output.data)
}

func (p *Process) name() string { return filepath.Base(p.cmd.Path) }

// A tail is a writer that retains the last outputLimit bytes.
type tail struct {
	mu   sync.Mutex
	data []byte
}

func (t *tail) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.data = append(t.data, b...)
	t.data = t.data[max(0, len(t.data)-outputLimit):]
	return len(b), nil
}
