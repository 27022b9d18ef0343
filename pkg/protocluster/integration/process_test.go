//go:build integration

package integration_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// A process is the test's handle on a node. Its methods are safe for concurrent use,
// except those that send signals.
type process struct {
	config   nodeConfig
	log      string // path of the log file
	cmd      *exec.Cmd
	commands io.WriteCloser
	joined   chan int      // receives the node's process ID, which differs from cmd's under a parent process
	pid      int           // the node's process ID, once it has joined
	ended    chan struct{} // closed after the process has exited and been reaped
	err      error         // the exit status, once ended is closed
	pausedAt time.Duration // when the process was paused, or 0

	mu       sync.Mutex
	number   int
	waiting  map[int]chan report // guarded by mu
	reported uint64
}

// launch starts a process that logs to a file in dir.
func launch(t testing.TB, dir string, config nodeConfig) *process {
	t.Helper()
	text, err := json.Marshal(config)
	if err != nil {
		t.Fatal(err)
	}
	p := &process{config: config, log: filepath.Join(dir, config.Process+".log"), joined: make(chan int, 1),
		ended: make(chan struct{}), waiting: make(map[int]chan report)}
	log, err := os.Create(p.log)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	p.cmd = exec.Command(os.Args[0]) //nolint:gosec // runs the test binary itself
	p.cmd.Env = append(os.Environ(), nodeVariable+"="+string(text))
	p.cmd.Stderr = log
	answers, err := p.cmd.StdoutPipe()
	if err == nil {
		p.commands, err = p.cmd.StdinPipe()
	}
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	go p.listen(answers)
	t.Cleanup(p.kill)
	return p
}

// listen delivers reports to their waiting callers until the process exits.
func (p *process) listen(answers io.Reader) {
	reports := json.NewDecoder(answers)
	for {
		var r report
		if err := reports.Decode(&r); err != nil {
			break
		}
		if r.Number == 0 {
			p.joined <- r.Process
			continue
		}
		p.mu.Lock()
		p.reported = max(p.reported, r.Reported)
		waiting := p.waiting[r.Number]
		delete(p.waiting, r.Number)
		p.mu.Unlock()
		waiting <- r
	}
	p.err = p.cmd.Wait()
	close(p.ended)
}

// join waits until the node has joined.
func (p *process) join(ctx context.Context) error {
	select {
	case p.pid = <-p.joined:
		return nil
	case <-p.ended:
		return fmt.Errorf("%s exited before joining: %w", p.config.Process, p.err)
	case <-ctx.Done():
		return fmt.Errorf("%s timed out while joining", p.config.Process)
	}
}

// tell sends a command and returns the report.
func (p *process) tell(ctx context.Context, o command) (report, error) {
	answer := make(chan report, 1)
	p.mu.Lock()
	p.number++
	o.Number = p.number
	p.waiting[o.Number] = answer
	p.mu.Unlock()
	text, err := json.Marshal(o)
	if err != nil {
		return report{}, err
	}
	if _, err := p.commands.Write(append(text, '\n')); err != nil {
		return report{}, fmt.Errorf("%s: %w", p.config.Process, err)
	}
	select {
	case r := <-answer:
		if r.Error != "" {
			return r, fmt.Errorf("%s: %s", p.config.Process, r.Error)
		}
		return r, nil
	case <-p.ended:
		return report{}, fmt.Errorf("%s exited: %w", p.config.Process, p.err)
	case <-ctx.Done():
		return report{}, fmt.Errorf("%s did not respond: %w", p.config.Process, ctx.Err())
	}
}

// kill sends SIGKILL to the process and waits for it to exit.
func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may have exited already
	<-p.ended
}

// crash sends SIGKILL to the node without waiting. Its parent process, if any, keeps
// running.
func (p *process) crash() error { return syscall.Kill(p.pid, syscall.SIGKILL) }

// terminate sends SIGTERM, which makes the node leave, and waits for the process to exit.
func (p *process) terminate(ctx context.Context) error {
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("%s: %w", p.config.Process, err)
	}
	select {
	case <-p.ended:
		return p.err
	case <-ctx.Done():
		return fmt.Errorf("%s did not exit after SIGTERM", p.config.Process)
	}
}

// stop sends SIGSTOP and waits until all threads of the process have stopped.
func (p *process) stop(ctx context.Context) error {
	if err := p.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		return fmt.Errorf("%s: %w", p.config.Process, err)
	}
	for !p.stopped() {
		if !background.Sleep(ctx, time.Millisecond) {
			return errors.New(p.config.Process + " did not stop")
		}
	}
	p.pausedAt = checker.Now()
	return nil
}

// resume sends SIGCONT and returns the interval during which the process was paused.
func (p *process) resume() checker.Pause {
	pause := checker.Pause{Process: p.config.Process, From: p.pausedAt, To: checker.Now()}
	p.pausedAt = 0
	_ = p.cmd.Process.Signal(syscall.SIGCONT) // it may have been killed
	return pause
}

// stopped reports whether every thread of the process is stopped, according to /proc.
func (p *process) stopped() bool {
	stats, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", p.cmd.Process.Pid))
	for _, file := range stats {
		stat, err := os.ReadFile(file)
		if err != nil {
			continue // the thread has exited
		}
		_, after, _ := bytes.Cut(stat, []byte(") "))
		if len(after) > 0 && after[0] != 'T' {
			return false
		}
	}
	return len(stats) > 0
}

// logErrors returns the log lines that report an error, panic or data race. If expected
// is not empty, lines that contain it are ignored.
func (p *process) logErrors(expected string) []string {
	text, err := os.ReadFile(p.log)
	if err != nil {
		return []string{err.Error()}
	}
	var logErrors []string
	for line := range strings.SplitSeq(string(text), "\n") {
		for _, word := range []string{"DATA RACE", "panic:", "fatal error:", "level=ERROR"} {
			if strings.Contains(line, word) && (expected == "" || !strings.Contains(line, expected)) {
				logErrors = append(logErrors, p.config.Process+": "+line)
			}
		}
	}
	return logErrors
}
