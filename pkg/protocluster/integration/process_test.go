//go:build integration

package integration_test

import (
	"context"
	"encoding/json"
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

	"github.com/protocluster/workshop/internal/process"
	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
)

// A nodeProcess is the test's handle on a node. Its methods are safe for concurrent use,
// except those that send signals.
type nodeProcess struct {
	*process.Process

	config   nodeConfig
	log      string // path of the log file
	commands io.WriteCloser
	joined   chan int      // receives the node's process ID, which differs from Pid under a parent process
	pid      int           // the node's process ID, once it has joined
	pausedAt time.Duration // when the process was paused, or 0

	mu       sync.Mutex
	number   int
	waiting  map[int]chan report // guarded by mu
	reported uint64
}

// launch starts a process that logs to a file in dir.
func launch(t testing.TB, dir string, config nodeConfig) *nodeProcess {
	t.Helper()
	text, err := json.Marshal(config)
	if err != nil {
		t.Fatal(err)
	}
	p := &nodeProcess{config: config, log: filepath.Join(dir, config.Process+".log"), joined: make(chan int, 1),
		waiting: make(map[int]chan report)}
	log, err := os.Create(p.log)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.Command(os.Args[0]) //nolint:gosec // runs the test binary itself
	cmd.Env = append(os.Environ(), nodeVariable+"="+string(text))
	cmd.Stdout, cmd.Stderr = process.Lines(p.deliver), log
	p.commands, err = cmd.StdinPipe()
	if err == nil {
		p.Process, err = process.Start(cmd)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return p
}

// deliver passes a report to the caller that waits for it.
func (p *nodeProcess) deliver(line []byte) {
	var r report
	if json.Unmarshal(line, &r) != nil {
		return
	}
	if r.Number == 0 {
		p.joined <- r.Process
		return
	}
	p.mu.Lock()
	p.reported = max(p.reported, r.Reported)
	waiting := p.waiting[r.Number]
	delete(p.waiting, r.Number)
	p.mu.Unlock()
	waiting <- r
}

// join waits until the node has joined.
func (p *nodeProcess) join(ctx context.Context) error {
	select {
	case p.pid = <-p.joined:
		return nil
	case <-p.Done():
		return fmt.Errorf("%s exited before joining: %w", p.config.Process, p.Wait())
	case <-ctx.Done():
		return fmt.Errorf("%s timed out while joining", p.config.Process)
	}
}

// tell sends a command and returns the report.
func (p *nodeProcess) tell(ctx context.Context, o command) (report, error) {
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
	case <-p.Done():
		return report{}, fmt.Errorf("%s exited: %w", p.config.Process, p.Wait())
	case <-ctx.Done():
		return report{}, fmt.Errorf("%s did not respond: %w", p.config.Process, ctx.Err())
	}
}

// crash sends SIGKILL to the node without waiting. Its parent process, if any, keeps
// running.
func (p *nodeProcess) crash() error { return syscall.Kill(p.pid, syscall.SIGKILL) }

// terminate sends SIGTERM, which makes the node leave, and waits for the process to exit.
func (p *nodeProcess) terminate(ctx context.Context) error {
	if err := p.Terminate(); err != nil {
		return fmt.Errorf("%s: %w", p.config.Process, err)
	}
	select {
	case <-p.Done():
		return p.Wait()
	case <-ctx.Done():
		return fmt.Errorf("%s did not exit after SIGTERM", p.config.Process)
	}
}

// stop sends SIGSTOP and waits until all threads of the process have stopped.
func (p *nodeProcess) stop() error {
	if err := p.Pause(); err != nil {
		return fmt.Errorf("%s: %w", p.config.Process, err)
	}
	p.pausedAt = checker.Now()
	return nil
}

// resume sends SIGCONT and returns the interval during which the process was paused.
func (p *nodeProcess) resume() checker.Pause {
	pause := checker.Pause{Process: p.config.Process, From: p.pausedAt, To: checker.Now()}
	p.pausedAt = 0
	_ = p.Resume() // it may have been killed
	return pause
}

// logErrors returns the log lines that report an error, panic or data race. If expected
// is not empty, lines that contain it are ignored.
func (p *nodeProcess) logErrors(expected string) []string {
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
